/** A transfer may break only so often without running out of time, so that it ends. */
export const MOST_BROKEN_TRANSFERS: 5;
export class Transport {
    /** @param {unknown[]} addresses @param {ClientOptions} options */
    constructor(addresses: unknown[], { token, authority, timeout, learnMembers }: ClientOptions);
    pool: Pool;
    timeout: number;
    hasTokenFunction: boolean;
    /**
     * Null if raftd reports that there is no such thing.
     * @param {Request} request @param {CallOptions} [options]
     */
    find(request: Request, options?: CallOptions | undefined): Promise<Answer | null>;
    /**
     * The items of all pages. A page is read when it is needed.
     * @template T @param {Request} request @param {(page: any) => T[]} itemsOf @param {CallOptions} [options]
     * @returns {AsyncGenerator<T, void>}
     */
    items<T>(request: Request, itemsOf: (page: any) => T[], options?: CallOptions | undefined): AsyncGenerator<T, void, any>;
    /**
     * All attempts have one idempotency key, so it happens once.
     * @param {Request} request @param {WriteOptions} options
     */
    write({ json, ...request }: Request, { lease, idempotencyKey, signal }?: WriteOptions): Promise<Answer>;
    /**
     * Waits for a slot of the pool, then asks node after node.
     * @param {Request} request @param {CallOptions} options @returns {Promise<Answer>}
     */
    call({ query: parameters, ...request }: Request, { signal }?: CallOptions): Promise<Answer>;
    #private;
}
export type Integer = import("../base/json.js").Integer;
/**
 * A string, or the bytes of a file in UTF-8 or UTF-16.
 */
export type Text = string | Uint8Array;
export type ClientOptions = {
    /**
     * A function is called for each attempt.
     */
    token?: Text | (() => Text | Promise<Text>) | undefined;
    /**
     * The CA certificate to trust, as PEM text. Not for browsers.
     */
    authority?: Text | undefined;
    /**
     * Seconds per call, excluding `wait`, heap transfers and pauses of the event loop: 10 by
     * default, at most 50.
     */
    timeout?: number | undefined;
    /**
     * True by default: the client learns the other members from a node that it reaches
     * directly, and uses them when none of its addresses serves. If false, it contacts only its addresses.
     */
    learnMembers?: boolean | undefined;
};
export type CallOptions = {
    signal?: AbortSignal;
};
export type Claim = {
    _guard(write: (headers: Record<string, string>) => Promise<Answer>): Promise<Answer>;
};
export type WriteOptions = CallOptions & {
    lease?: Claim | string;
    idempotencyKey?: string;
};
export type RetriedOptions = Omit<WriteOptions, "idempotencyKey">;
/**
 * Conflict unless the target is at
 *   `ifRevision`. 0: it must not exist; "*": it must exist. `expectedRevision` is an alias.
 */
export type Guard = {
    ifRevision?: Integer | "*";
    expectedRevision?: Integer;
};
/**
 * Compare-and-swap.
 */
export type ConditionalOptions = WriteOptions & Guard;
export type Request = {
    /**
     * What it does to what, for messages.
     */
    subject: string;
    path: string;
    expects: import("./responses.js").Expectation;
    /**
     * What a 404 may report as absent.
     */
    about?: import("./responses.js").Resource | undefined;
    /**
     * Where it queues: in `calls` unless given, and nowhere if null.
     */
    lane?: keyof Pool | null | undefined;
    method?: string | undefined;
    query?: Record<string, unknown> | undefined;
    headers?: Record<string, string> | undefined;
    /**
     * Only for `write`.
     */
    json?: unknown;
    body?: Uint8Array | undefined;
    upload?: import("./exchange.js").StreamedBody | undefined;
    /**
     * Whether a refusal is a result.
     */
    accepts?: ((answer: Answer) => boolean) | undefined;
    /**
     * The seconds that a node may take on purpose.
     */
    wait?: number | undefined;
    /**
     * Ends the call before the client's timeout, even in the queue.
     */
    timeLimit?: number | undefined;
    /**
     * A failed attempt may have changed something.
     */
    isWrite?: boolean | undefined;
    /**
     * The body of a good answer is left to the caller.
     */
    isStream?: boolean | undefined;
    /**
     * Each attempt blocks this thread, and so needs no turn of the event loop.
     */
    isBlocking?: boolean | undefined;
    /**
     * Only a node that is ready is asked.
     */
    needsReadiness?: boolean | undefined;
};
export type ClusterNode = import("./nodes.js").ClusterNode;
/**
 * Without a refusal: out of time.
 */
export type Failure = {
    outcomeUnknown: boolean;
    reason: string;
    refusal?: Error;
};
import { Pool } from "../http/pool.js";
import { Answer } from "./wire.js";
import { refusal } from "./refusals.js";
