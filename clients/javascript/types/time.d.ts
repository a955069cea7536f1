/**
 * Ends early when the signal aborts.
 * @param {number} seconds @param {AbortSignal} [signal] @returns {Promise<void>}
 */
export function sleep(seconds: number, signal?: AbortSignal | undefined): Promise<void>;
/** A moment that comes even while the machine sleeps, or its time of day is set back. */
export class Deadline {
    /** @param {number} seconds From now. */
    constructor(seconds: number);
    seconds: number;
    get left(): number;
    #private;
}
/** An exchange with a node has broken or timed out. */
export class NoAnswer extends Error {
    /** @param {any} error `fetch` hides the reason in its cause. */
    constructor(error: any);
}
/** Ends one exchange with a node when the node is silent, or the caller aborts. */
export class Watchdog extends AbortController {
    /** Begins the present wait anew, because bytes have moved. */
    prolong: () => void;
    /** @template T @param {Promise<T>} work @param {number} seconds @param {AbortSignal} [caller] */
    limit<T>(work: Promise<T>, seconds: number, caller?: AbortSignal | undefined): Promise<T>;
}
