/** @param {Transport} transport @param {string} name @param {Terms} terms */
export function acquire(transport: Transport, name: string, terms: Terms): Promise<Lease>;
/** @param {Transport} transport @param {string} name @param {Waiting & { after?: Integer }} options */
export function nextHolder(transport: Transport, name: string, options: Waiting & {
    after?: Integer;
}): Promise<Holder | null>;
/** @param {any} members @returns {Holder} */
export function holderOf({ name, owner, value, token, ttl }: any): Holder;
/** A lease as its holder has it. It renews itself until it is released or lost. */
export class Lease {
    /** @param {Transport} transport @param {string} name @param {Integer} token @param {Deadline} deadline */
    constructor(transport: Transport, name: string, token: Integer, deadline: Deadline);
    name: string;
    /** It grows from grant to grant, so another service can refuse a former holder. */
    token: import("./wire.js").Integer;
    /** The lease as text, which the option `lease` takes too: for another thread or process. */
    claim: string;
    /** Aborts with LeaseLost once somebody else may hold the lease, though its holder did not end it. */
    get signal(): AbortSignal;
    /** False once it is lost or ended. */
    get isHeld(): boolean;
    /** Throws LeaseLost if it is lost. Call it before you do what raftd does not see. */
    check(): void;
    /**
     * Takes the place of the lease in its last write: both the write is done and the lease ends, or neither.
     * @returns {import("./transport.js").Claim}
     */
    get ending(): import("./transport.js").Claim;
    /** Gives it back. If no node answers, it ends by itself. */
    release(): Promise<void>;
    /**
     * Not for programs.
     * @param {Parameters<import("./transport.js").Claim["_guard"]>[0]} write
     */
    _guard(write: Parameters<import("./transport.js").Claim["_guard"]>[0]): Promise<import("./wire.js").Answer>;
    [Symbol.asyncDispose](): Promise<void>;
    #private;
}
export type Transport = import("./transport.js").Transport;
export type Integer = import("./wire.js").Integer;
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
};
import { Deadline } from "./time.js";
