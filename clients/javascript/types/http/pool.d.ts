/** Each kind of request has its own lane, so that no kind can exhaust another's slots. Watches need no slot. */
export class Pool {
    calls: Lane;
    renewals: Lane;
    waits: Lane;
    uploads: Lane;
    downloads: Lane;
}
/** @typedef {{ admit?: (slot: Slot) => void, next?: Waiter }} Waiter Without `admit` it has given up. */
/** The right to have one request in flight. */
export class Slot {
    /** @param {() => void} [release] */
    constructor(release?: (() => void) | undefined);
    /** May be called more than once. */
    release(): void;
    /** The transfer now waits for the caller's code, which may itself be waiting for a queued transfer. */
    pause(): void;
    resume(): void;
    #private;
}
/**
 * Without `admit` it has given up.
 */
export type Waiter = {
    admit?: ((slot: Slot) => void) | undefined;
    next?: Waiter | undefined;
};
/** A fixed number of slots with a first-in, first-out queue. */
declare class Lane {
    /** @param {number} size */
    constructor(size: number);
    /** A slot, if one is free now. */
    tryEnter(): Slot | undefined;
    /**
     * Waits for a slot. Undefined if the signal aborts or the time passes first.
     * @param {number} seconds May be Infinity. @param {AbortSignal} [signal] @returns {Promise<Slot | undefined>}
     */
    enter(seconds: number, signal?: AbortSignal | undefined): Promise<Slot | undefined>;
    /** Records that the cluster has responded to a call of this lane, which ends an outage. */
    responded(): void;
    /**
     * Records that a call has run out of time. That is an outage if no other call got a response meanwhile.
     * @param {number} since When the call got its slot, by `performance.now()`. @param {string} reason
     */
    timedOut(since: number, reason: string): void;
    /**
     * The part of a call's time in the queue that counts towards its timeout: what it spent during the current outage.
     * So a queue of any length drains on a healthy cluster, and fails within about one timeout on a dead one.
     * @param {number} queuedAt By `performance.now()`.
     */
    outageAfter(queuedAt: number): {
        seconds: number;
        reason: string;
    };
    #private;
}
export {};
