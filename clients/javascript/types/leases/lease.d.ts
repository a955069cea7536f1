/** @param {Transport} transport @param {string} name @param {Terms} terms */
export function acquire(transport: Transport, name: string, terms: Terms): Promise<Lease>;
/** @param {Transport} transport @param {string} name @param {Waiting & { after?: Integer }} options */
export function nextHolder(transport: Transport, name: string, options: Waiting & {
    after?: Integer;
}): Promise<Holder | null>;
/** @param {any} members @returns {Holder} */
export function holderOf({ name, owner, value, token, ttl }: any): Holder;
export namespace BLOCKING {
    const lane: null;
    const isBlocking: boolean;
    const timeLimit: number;
}
/** A lock with a TTL, held by one client at a time. It is renewed until it is released or lost. */
export class Lease {
    /** @param {Transport} transport @param {string} name @param {Integer} token @param {Deadline} deadline */
    constructor(transport: Transport, name: string, token: Integer, deadline: Deadline);
    name: string;
    /** The fencing token. It increases with each grant, so another service can reject a former holder. */
    token: import("../base/json.js").Integer;
    /** The lease as a string, which the option `lease` also accepts. Pass it to another thread or process. */
    claim: string;
    /**
     * Not part of the public API. Starts the renewals.
     * @param {AbortSignal} [releaseOn]
     */
    _start(releaseOn?: AbortSignal | undefined): Lease;
    /** Aborts with LeaseLost once another owner may hold the lease although its holder did not release it. */
    get signal(): AbortSignal;
    /** False once the lease is lost or released. */
    get isHeld(): boolean;
    /** Throws LeaseLost if the lease is lost. Call it before a side effect outside raftd. */
    check(): void;
    /**
     * Pass this as `lease` of the last write, to apply the write and release the lease atomically.
     * @returns {import("../core/transport.js").Claim}
     */
    get ending(): import("../core/transport.js").Claim;
    /** Releases the lease. If no node responds, the lease expires after its TTL. */
    release(): Promise<void>;
    /**
     * Not part of the public API.
     * @param {Parameters<import("../core/transport.js").Claim["_guard"]>[0]} write
     */
    _guard(write: Parameters<import("../core/transport.js").Claim["_guard"]>[0]): Promise<import("../core/wire.js").Answer>;
    /**
     * Not part of the public API. Stops the renewals, and makes later writes fail.
     * @param {unknown} [cause]
     */
    _lose(cause?: unknown): void;
    /** Not part of the public API. For a lease that was never started: it is no longer held, and cannot be lost. */
    _end(): void;
    /**
     * Not part of the public API.
     * @param {Deadline} deadline
     */
    _extend(deadline: Deadline): void;
    [Symbol.asyncDispose](): Promise<void>;
    #private;
}
export function tickOf(ttl: number): number;
export type Transport = import("../core/transport.js").Transport;
export type Integer = import("../base/json.js").Integer;
export type Holder = {
    lease: string;
    owner: string;
    value: string;
    token: Integer;
    ttl: number;
};
export type Waiting = {
    wait?: number;
    signal?: AbortSignal;
};
export type Terms = Waiting & {
    owner?: string;
    ttl?: number;
    value?: string;
    releaseOn?: AbortSignal;
};
import { Deadline } from "../base/time.js";
