/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/** @typedef {string | ArrayBufferView | ArrayBuffer} Value */
/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./transport.js").WriteOptions} WriteOptions */
/** @typedef {WriteOptions & { expectedRevision?: Integer }} ConditionalOptions Conflict at any other; 0: none. */
/** @typedef {{ ttl?: number, endsWith?: { claim: string } | string }} Lifetime In seconds, or that of a lease. */
/** @typedef {{ key: string } & ({ exists: boolean } | { revision: Integer } | { value: Value })} Condition */
/** @typedef {{ put: string, value: Value } | { delete: string } | { get: string }} Operation */
/** @typedef {{ order?: "name" | "changed" }} SessionOrder "changed": the most recently changed first. */
/** A cluster, through any of its nodes. A call goes on at another node when one fails. All times are seconds. */
export class Client {
    /** @param {...(string | URL | import("./transport.js").ClientOptions)} nodes Their addresses, then the options. */
    constructor(...nodes: (string | URL | import("./transport.js").ClientOptions)[]);
    /**
     * Null if there is no such key.
     * @param {string} key @param {CallOptions} [options]
     */
    get(key: string, options?: import("./transport.js").CallOptions | undefined): Promise<import("./wire.js").KeyValue | null>;
    /**
     * @param {string} key @param {Value} value @param {ConditionalOptions & Lifetime} options
     * @returns {Promise<Integer>} The revision.
     */
    put(key: string, value: Value, options?: ConditionalOptions & Lifetime): Promise<Integer>;
    /**
     * Returns whether the key was there.
     * @param {string} key @param {ConditionalOptions} [options]
     */
    delete(key: string, options?: ConditionalOptions | undefined): Promise<boolean>;
    /**
     * Returns how many keys it deleted. If it fails some may be left.
     * @param {string} prefix @param {WriteOptions} options
     */
    deletePrefix(prefix: string, options?: WriteOptions): Promise<number>;
    /**
     * The keys with this prefix, in order.
     * @param {CallOptions & { limitPerPage?: number }} [options]
     */
    list(prefix?: string, options?: (import("./transport.js").CallOptions & {
        limitPerPage?: number | undefined;
    }) | undefined): AsyncGenerator<import("./wire.js").KeyValue, void, any>;
    /**
     * Does all `operations` if all conditions are met, else all of `otherwise`. Each has a result: whether a put made a
     * new key, whether a delete found one, what a get found.
     * @param {Condition[]} conditions @param {Operation[]} operations
     * @param {WriteOptions & Lifetime & { otherwise?: Operation[] }} options
     * @returns {Promise<{ succeeded: boolean, revision: Integer, results: (KeyValue | boolean | null)[] }>}
     */
    transaction(conditions: Condition[], operations: Operation[], options?: WriteOptions & Lifetime & {
        otherwise?: Operation[];
    }): Promise<{
        succeeded: boolean;
        revision: Integer;
        results: (KeyValue | boolean | null)[];
    }>;
    /**
     * The changes of the keys with this prefix.
     * @param {import("./feed.js").FeedOptions} options @returns {Feed<import("./feed.js").KeyChange>}
     */
    watch(prefix?: string, options?: import("./feed.js").FeedOptions): Feed<import("./feed.js").KeyChange>;
    /**
     * The changes of keys, session logs and heaps in one order. Give a prefix for each kind, or none for everything.
     * @param {import("./feed.js").FeedOptions & { keys?: string, sessions?: string, heaps?: string }} options
     */
    feed(options?: import("./feed.js").FeedOptions & {
        keys?: string | undefined;
        sessions?: string | undefined;
        heaps?: string | undefined;
    }): Feed<import("./feed.js").Change>;
    /**
     * Throws LeaseHeld if somebody else has the lease for longer than `wait`. It ends `ttl` seconds after the last
     * renewal: 15 unless given, and more than 5 to survive the loss of a node.
     * @param {string} name @param {import("./lease.js").Terms} terms
     */
    lease(name: string, terms?: import("./lease.js").Terms): Promise<import("./lease.js").Lease>;
    /**
     * Who holds the lease, or null. Waits up to `wait` for a holder whose token is not `after`.
     * @param {string} name @param {CallOptions & { after?: Integer, wait?: number }} options
     */
    holder(name: string, options?: CallOptions & {
        after?: Integer;
        wait?: number;
    }): Promise<import("./lease.js").Holder | null>;
    /**
     * Who holds the leases with this prefix.
     * @param {CallOptions} [options]
     */
    holders(prefix?: string, options?: import("./transport.js").CallOptions | undefined): AsyncGenerator<import("./lease.js").Holder, void, any>;
    /** @param {string} name */
    session(name: string): Session;
    /**
     * The names of the sessions with this prefix.
     * @param {CallOptions & SessionOrder} [options] @returns {AsyncGenerator<string, void>}
     */
    sessions(prefix?: string, options?: (import("./transport.js").CallOptions & SessionOrder) | undefined): AsyncGenerator<string, void>;
    /**
     * The sessions with this prefix, as `info` describes them. `state` is null unless it is asked for.
     * @param {CallOptions & SessionOrder & { state?: boolean }} [options]
     */
    sessionDetails(prefix?: string, options?: (import("./transport.js").CallOptions & SessionOrder & {
        state?: boolean | undefined;
    }) | undefined): AsyncGenerator<{
        firstIndex: number;
        nextIndex: number;
        forkedFrom: import("./session.js").Origin | null;
        revision: import("./wire.js").Integer;
        epoch: import("./wire.js").Integer;
        changedAt: Date | null;
        ttl: number | null;
        expiresIn: number | null;
        state: Record<string, any> | null;
        name: string;
    }, void, any>;
    /**
     * Returns how many sessions it deleted. If it fails some may be left.
     * @param {string} prefix @param {WriteOptions} options
     */
    deleteSessions(prefix: string, options?: WriteOptions): Promise<number>;
    /** @param {string} name */
    heap(name: string): Heap;
    /**
     * The heaps with this prefix that have contents.
     * @param {CallOptions} [options]
     * @returns {AsyncGenerator<import("./heap.js").HeapInfo & { tags: Record<string, string> }, void>}
     */
    heaps(prefix?: string, options?: import("./transport.js").CallOptions | undefined): AsyncGenerator<import("./heap.js").HeapInfo & {
        tags: Record<string, string>;
    }, void>;
    /**
     * The heaps that have all these tags.
     * @param {Record<string, string>} tags @param {CallOptions & { prefix?: string }} options
     * @returns {AsyncGenerator<{ heap: string, tags: Record<string, string> }, void>}
     */
    taggedHeaps(tags?: Record<string, string>, options?: CallOptions & {
        prefix?: string;
    }): AsyncGenerator<{
        heap: string;
        tags: Record<string, string>;
    }, void>;
    #private;
}
export type Integer = import("./wire.js").Integer;
export type KeyValue = import("./wire.js").KeyValue;
export type Value = string | ArrayBufferView | ArrayBuffer;
export type CallOptions = import("./transport.js").CallOptions;
export type WriteOptions = import("./transport.js").WriteOptions;
/**
 * Conflict at any other; 0: none.
 */
export type ConditionalOptions = WriteOptions & {
    expectedRevision?: Integer;
};
/**
 * In seconds, or that of a lease.
 */
export type Lifetime = {
    ttl?: number;
    endsWith?: {
        claim: string;
    } | string;
};
export type Condition = {
    key: string;
} & ({
    exists: boolean;
} | {
    revision: Integer;
} | {
    value: Value;
});
export type Operation = {
    put: string;
    value: Value;
} | {
    delete: string;
} | {
    get: string;
};
/**
 * "changed": the most recently changed first.
 */
export type SessionOrder = {
    order?: "name" | "changed";
};
import { Feed } from "./feed.js";
import { Session } from "./session.js";
import { Heap } from "./heap.js";
