/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("../kv/keys.js").KeyValue} KeyValue */
/** @typedef {import("../kv/keys.js").Value} Value */
/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../core/transport.js").WriteOptions} WriteOptions */
/** @typedef {import("../core/transport.js").ConditionalOptions} ConditionalOptions */
/** @typedef {import("../kv/keys.js").Lifetime} Lifetime */
/** @typedef {import("../kv/transactions.js").Condition} Condition */
/** @typedef {import("../kv/transactions.js").Operation} Operation */
/** @typedef {{ order?: "name" | "changed" }} SessionOrder "changed": the most recently changed first. */
/** A client of a cluster. A call fails over to another node when one fails. All durations are in seconds. */
export class Client {
    /**
     * @param {...(string | URL | import("../core/transport.js").ClientOptions)} nodes Their addresses, then the options.
     */
    constructor(...nodes: (string | URL | import("../core/transport.js").ClientOptions)[]);
    /**
     * Returns the key's value and revision, or null if the key does not exist.
     * @param {string} key @param {CallOptions} [options]
     */
    get(key: string, options?: import("../core/transport.js").CallOptions | undefined): Promise<import("../kv/keys.js").KeyValue | null>;
    /**
     * @param {string} key @param {Value} value @param {ConditionalOptions & Lifetime} options
     * @returns {Promise<Integer>} The revision.
     */
    put(key: string, value: Value, options?: ConditionalOptions & Lifetime): Promise<Integer>;
    /**
     * Deletes the key and returns whether it existed.
     * @param {string} key @param {ConditionalOptions} [options]
     */
    delete(key: string, options?: import("../core/transport.js").ConditionalOptions | undefined): Promise<boolean>;
    /**
     * Deletes all keys with this prefix and returns their number. After a failure, some may remain.
     * @param {string} prefix @param {WriteOptions} options
     */
    deletePrefix(prefix: string, options?: WriteOptions): Promise<number>;
    /**
     * The keys with this prefix, in order.
     * @param {CallOptions & { limitPerPage?: number }} [options]
     */
    list(prefix?: string, options?: (import("../core/transport.js").CallOptions & {
        limitPerPage?: number | undefined;
    }) | undefined): AsyncGenerator<import("../kv/keys.js").KeyValue, void, any>;
    /**
     * Atomically runs `operations` if all conditions hold, and `otherwise` if not. Each has a result: whether a put
     * created the key, whether a delete found it, or what a get read.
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
     * Watches the keys with this prefix.
     * @param {import("../watch/feed.js").FeedOptions} options @returns {Feed<import("../watch/feed.js").KeyChange>}
     */
    watch(prefix?: string, options?: import("../watch/feed.js").FeedOptions): Feed<import("../watch/feed.js").KeyChange>;
    /**
     * Watches keys, session logs and heaps in one ordered stream. Pass a prefix for each kind, or none for all changes.
     * `session` matches exactly one log, in place of the prefix `sessions`. A large batch arrives as one
     * `session_append` for each entry, or with `expand: false` as one `session_extend`.
     * @param {import("../watch/feed.js").FeedOptions & { keys?: string, sessions?: string, session?: string,
     *   heaps?: string, expand?: boolean }} options
     */
    feed(options?: import("../watch/feed.js").FeedOptions & {
        keys?: string | undefined;
        sessions?: string | undefined;
        session?: string | undefined;
        heaps?: string | undefined;
        expand?: boolean | undefined;
    }): Feed<import("../watch/feed.js").Change>;
    /**
     * Acquires the lease. Throws LeaseHeld if another owner holds it for longer than `wait`. It expires `ttl` seconds
     * after the last renewal: 15 by default, and more than 5 to survive the loss of a node. `signal` ends only the wait;
     * `releaseOn` also releases the lease whenever it aborts.
     * @param {string} name @param {import("../leases/lease.js").Terms} terms
     */
    lease(name: string, terms?: import("../leases/lease.js").Terms): Promise<import("../leases/lease.js").Lease>;
    /**
     * Returns the holder of the lease, or null. Waits up to `wait` for a holder whose fencing token is not `after`.
     * @param {string} name @param {CallOptions & { after?: Integer, wait?: number }} options
     */
    holder(name: string, options?: CallOptions & {
        after?: Integer;
        wait?: number;
    }): Promise<import("../leases/lease.js").Holder | null>;
    /**
     * The holders of the leases with this prefix.
     * @param {CallOptions} [options]
     */
    holders(prefix?: string, options?: import("../core/transport.js").CallOptions | undefined): AsyncGenerator<import("../leases/lease.js").Holder, void, any>;
    /** @param {string} name */
    session(name: string): Session;
    /**
     * The names of the sessions with this prefix. The logs of replies are omitted, unless it contains `/@raftd/`.
     * @param {CallOptions & SessionOrder} [options] @returns {AsyncGenerator<string, void>}
     */
    sessions(prefix?: string, options?: (import("../core/transport.js").CallOptions & SessionOrder) | undefined): AsyncGenerator<string, void>;
    /**
     * The sessions with this prefix, as `info` describes them. `state` is null unless it is requested.
     * @param {CallOptions & SessionOrder & { state?: boolean }} [options]
     */
    sessionDetails(prefix?: string, options?: (import("../core/transport.js").CallOptions & SessionOrder & {
        state?: boolean | undefined;
    }) | undefined): AsyncGenerator<{
        firstIndex: number;
        nextIndex: number;
        forkedFrom: import("../logs/summary.js").Origin | null;
        revision: import("../base/json.js").Integer;
        epoch: import("../base/json.js").Integer;
        changedAt: Date | null;
        ttl: number | null;
        expiresIn: number | null;
        state: Record<string, any> | null;
        closed: import("../logs/summary.js").Closure | null;
        writer: {
            token: import("../base/json.js").Integer;
            lost: boolean;
        } | null;
        size: number | null;
        name: string;
    }, void, any>;
    /**
     * The entries that contain this text, ignoring case. The most recently changed log comes first, and in it the newest
     * entry. For a search box, pass `match: "words"`: it finds all words in any order in messages and titles, and ignores
     * accents, images, system prompts and reasoning.
     * @param {string} text @param {CallOptions & { match?: import("../logs/search.js").MatchMode }} [options]
     * @returns {AsyncGenerator<import("../logs/search.js").Match, void>}
     */
    searchSessions(text: string, prefix?: string, options?: (import("../core/transport.js").CallOptions & {
        match?: import("../logs/search.js").MatchMode | undefined;
    }) | undefined): AsyncGenerator<import("../logs/search.js").Match, void>;
    /**
     * Not part of the public API.
     * @param {string} text @param {string} prefix @param {number} limit @param {string | null} after
     * @param {CallOptions & { match?: import("../logs/search.js").MatchMode }} options
     */
    _searchPage(text: string, prefix: string, limit: number, after: string | null, options: CallOptions & {
        match?: import("../logs/search.js").MatchMode;
    }): Promise<{
        matches: import("../logs/search.js").Match[];
        next: string | null;
    }>;
    /**
     * Not part of the public API. The replies of a conversation that a framework stores.
     * @param {string} name @param {number} [ttl] @returns {Replies}
     */
    _replies(name: string, ttl?: number | undefined): Replies;
    /**
     * Not part of the public API. For an adapter's prefix, under which the name alone identifies an attachment.
     * @param {string} prefix @param {import("../base/json.js").Integer} [token] That of a lease that was just granted.
     */
    _sessionDetails(prefix: string, token?: import("../base/json.js").Integer | undefined): AsyncGenerator<{
        firstIndex: number;
        nextIndex: number;
        forkedFrom: import("../logs/summary.js").Origin | null;
        revision: import("../base/json.js").Integer;
        epoch: import("../base/json.js").Integer;
        changedAt: Date | null;
        ttl: number | null;
        expiresIn: number | null;
        state: Record<string, any> | null;
        closed: import("../logs/summary.js").Closure | null;
        writer: {
            token: import("../base/json.js").Integer;
            lost: boolean;
        } | null;
        size: number | null;
        name: string;
    }, void, undefined>;
    /**
     * Not part of the public API.
     * @param {string} prefix @param {number} limit @param {string | null} after @param {CallOptions} options
     */
    _newestSessions(prefix: string, limit: number, after: string | null, options: CallOptions): Promise<{
        sessions: {
            firstIndex: number;
            nextIndex: number;
            forkedFrom: import("../logs/summary.js").Origin | null;
            revision: import("../base/json.js").Integer;
            epoch: import("../base/json.js").Integer;
            changedAt: Date | null;
            ttl: number | null;
            expiresIn: number | null;
            state: Record<string, any> | null;
            closed: import("../logs/summary.js").Closure | null;
            writer: {
                token: import("../base/json.js").Integer;
                lost: boolean;
            } | null;
            size: number | null;
            name: string;
        }[];
        next: string | null;
    }>;
    /**
     * Deletes all sessions with this prefix and returns their number. After a failure, some may remain.
     * @param {string} prefix @param {WriteOptions} options
     */
    deleteSessions(prefix: string, options?: WriteOptions): Promise<number>;
    /** @param {string} name */
    heap(name: string): Heap;
    /**
     * The heaps with this prefix that have contents.
     * @param {CallOptions} [options]
     * @returns {AsyncGenerator<import("../heaps/heap.js").HeapInfo & { tags: Record<string, string> }, void>}
     */
    heaps(prefix?: string, options?: import("../core/transport.js").CallOptions | undefined): AsyncGenerator<import("../heaps/heap.js").HeapInfo & {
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
    /** @param {string} name Without a slash. @returns {Queue} */
    queue(name: string): Queue;
    /**
     * Erases all deleted, expired and overwritten data from every member. Needs an administrator's token. Throws
     * PurgeIncomplete after `timeout`, 600 by default, or as soon as the remaining members need the operator.
     * @param {CallOptions & { timeout?: number }} options
     */
    purge(options?: CallOptions & {
        timeout?: number;
    }): Promise<void>;
    #private;
}
export type Integer = import("../base/json.js").Integer;
export type KeyValue = import("../kv/keys.js").KeyValue;
export type Value = import("../kv/keys.js").Value;
export type CallOptions = import("../core/transport.js").CallOptions;
export type WriteOptions = import("../core/transport.js").WriteOptions;
export type ConditionalOptions = import("../core/transport.js").ConditionalOptions;
export type Lifetime = import("../kv/keys.js").Lifetime;
export type Condition = import("../kv/transactions.js").Condition;
export type Operation = import("../kv/transactions.js").Operation;
/**
 * "changed": the most recently changed first.
 */
export type SessionOrder = {
    order?: "name" | "changed";
};
import { Feed } from "../watch/feed.js";
import { Session } from "../logs/session.js";
import { Replies } from "../replies/reply.js";
import { Heap } from "../heaps/heap.js";
import { Queue } from "../jobs/queue.js";
