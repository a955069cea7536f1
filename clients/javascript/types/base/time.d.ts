/**
 * Runs the action when the signal aborts, and returns a function that unsubscribes.
 * All actions share one listener, since thousands of calls may have the same signal.
 * @param {AbortSignal | undefined} signal @param {() => void} action
 */
export function onAbort(signal: AbortSignal | undefined, action: () => void): () => void;
/**
 * Aborts the controller with the signal, until the returned function is called.
 * @param {AbortSignal | undefined} signal @param {AbortController} controller
 */
export function forwardAbort(signal: AbortSignal | undefined, controller: AbortController): () => void;
/**
 * Ends early when the signal aborts.
 * @param {number} seconds @param {AbortSignal} [signal] @returns {Promise<void>}
 */
export function sleep(seconds: number, signal?: AbortSignal | undefined): Promise<void>;
/** A timer that is late by more than this shows that the event loop was blocked. */
export const JITTER_SECONDS: 0.05;
/** A longer timer would fire at once. */
export const LONGEST_TIMER_SECONDS: number;
/** A moment that comes even while the machine sleeps, or its time of day is set back. */
export class Deadline {
    /** @param {number} seconds From now. */
    constructor(seconds: number);
    seconds: number;
    get left(): number;
    /** @param {number} extension */
    leftWith(extension: number): number;
    #private;
}
/**
 * Runs the action in a task of its own, after the promises that are ready.
 * @type {(action: (value?: any) => void) => unknown}
 */
export const soon: (action: (value?: any) => void) => unknown;
/** A repeating timer that measures how long the event loop was blocked. */
export class Ticker {
    /** @param {number} seconds @param {(wasBlocked: boolean) => void} [onTick] */
    constructor(seconds: number, onTick?: ((wasBlocked: boolean) => void) | undefined);
    /** Returns the seconds by which its ticks were late. */
    stop(): number;
    #private;
}
/** An exchange with a node has broken or timed out. */
export class NoAnswer extends Error {
    /** @param {any} error `fetch` hides the reason in its cause. */
    constructor(error: any, isTimeout?: boolean);
    isTimeout: boolean;
}
/** Ends one exchange with a node when the node is silent, or the caller aborts. */
export class Watchdog extends AbortController {
    /** Begins the present wait anew, because bytes have moved. */
    prolong: () => void;
    /** The time that did not count because the event loop was blocked. */
    blockedSeconds: number;
    /**
     * @template T @param {Promise<T>} work @param {number} seconds Not counting pauses of the event loop.
     * @param {AbortSignal} [caller] @param {number} longestSeconds Counting them.
     */
    limit<T>(work: Promise<T>, seconds: number, caller?: AbortSignal | undefined, longestSeconds?: number): Promise<T>;
}
