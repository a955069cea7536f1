// Deadlines and pauses, in seconds.

/** A timer that is late by more than this shows that the event loop was blocked. */
export const JITTER_SECONDS = 0.05;
/** A watchdog counts its time in this many ticks, so one pause of the event loop costs at most one of them. */
const WATCHDOG_TICKS = 10;
/** A longer timer would fire at once. */
export const LONGEST_TIMER_SECONDS = 2 ** 31 / 1000 - 1;

/** A moment that comes even while the machine sleeps, or its time of day is set back. */
export class Deadline {
  #steady = performance.now();
  #wall = Date.now();

  /** @param {number} seconds From now. */
  constructor(seconds) {
    this.seconds = seconds;
  }

  get left() {
    return this.leftWith(0);
  }

  /** @param {number} extension */
  leftWith(extension) {
    const elapsed = Math.max(performance.now() - this.#steady, Date.now() - this.#wall) / 1000;
    return Math.max(0, this.seconds + extension - elapsed);
  }
}

/** @type {WeakMap<AbortSignal, { actions: Set<() => void>, listener: () => void }>} */
const subscriptions = new WeakMap();

/**
 * Runs the action when the signal aborts, and returns a function that unsubscribes.
 * All actions share one listener, since thousands of calls may have the same signal.
 * @param {AbortSignal | undefined} signal @param {() => void} action
 */
export function onAbort(signal, action) {
  if (!signal) return () => {};
  const actions = subscriptions.get(signal)?.actions ?? new Set();
  const listener = subscriptions.get(signal)?.listener ?? (() => actions.forEach((each) => each()));
  subscriptions.set(signal, { actions, listener });
  if (actions.size === 0) signal.addEventListener("abort", listener);
  actions.add(action);
  return () => {
    if (actions.delete(action) && actions.size === 0) signal.removeEventListener("abort", listener);
  };
}

/**
 * Aborts the controller with the signal, until the returned function is called.
 * @param {AbortSignal | undefined} signal @param {AbortController} controller
 */
export function forwardAbort(signal, controller) {
  if (signal?.aborted) controller.abort(signal.reason);
  return onAbort(signal, () => controller.abort(signal?.reason));
}

/**
 * Ends early when the signal aborts.
 * @param {number} seconds @param {AbortSignal} [signal] @returns {Promise<void>}
 */
export function sleep(seconds, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(wake, signal?.aborted ? 0 : seconds * 1000);
    const stopListening = onAbort(signal, wake);
    function wake() {
      clearTimeout(timer);
      stopListening();
      resolve();
    }
  });
}

/**
 * Runs the action in a task of its own, after the promises that are ready.
 * @type {(action: (value?: any) => void) => unknown}
 */
export const soon = Reflect.get(globalThis, "setImmediate") ?? ((action) => setTimeout(action));

/** A repeating timer that measures how long the event loop was blocked. */
export class Ticker {
  #timer = 0;
  #dueAt = 0;
  #blockedSeconds = 0;

  /** @param {number} seconds @param {(wasBlocked: boolean) => void} [onTick] */
  constructor(seconds, onTick) {
    const schedule = () => {
      this.#dueAt = performance.now() + seconds * 1000;
      this.#timer = setTimeout(() => {
        const lateness = this.#lateness;
        this.#blockedSeconds += lateness;
        schedule();
        onTick?.(lateness > 0);
      }, Math.ceil(seconds * 1000));
    };
    schedule();
  }

  /** Returns the seconds by which its ticks were late. */
  stop() {
    clearTimeout(this.#timer);
    return this.#blockedSeconds + this.#lateness;
  }

  get #lateness() {
    const seconds = (performance.now() - this.#dueAt) / 1000;
    return seconds > JITTER_SECONDS ? seconds : 0;
  }
}

/** An exchange with a node has broken or timed out. */
export class NoAnswer extends Error {
  /** @param {any} error `fetch` hides the reason in its cause. */
  constructor(error, isTimeout = false) {
    const { code, message } = error.cause ?? error;
    super(typeof code === "string" && !message.includes(code) ? `${code} ${message}` : message);
    this.isTimeout = isTimeout;
  }
}

/** Ends one exchange with a node when the node is silent, or the caller aborts. */
export class Watchdog extends AbortController {
  /** Begins the present wait anew, because bytes have moved. */
  prolong = () => {};
  /** The time that did not count because the event loop was blocked. */
  blockedSeconds = 0;

  /**
   * @template T @param {Promise<T>} work @param {number} seconds Not counting pauses of the event loop.
   * @param {AbortSignal} [caller] @param {number} longestSeconds Counting them.
   */
  async limit(work, seconds, caller, longestSeconds = Infinity) {
    /** @type {Ticker | undefined} */
    let ticker;
    let timer = 0;
    let end = () => {};
    /** @type {Promise<never>} */
    const ended = new Promise((_, reject) =>
      end = () => reject(new NoAnswer(new Error("timed out waiting for a response"), true))
    );
    const stop = () => {
      clearTimeout(timer);
      this.blockedSeconds += ticker?.stop() ?? 0;
    };
    this.prolong = () => {
      stop();
      let ticks = 0;
      ticker = new Ticker(seconds / WATCHDOG_TICKS, () => ++ticks === WATCHDOG_TICKS && end());
      if (caller?.aborted) timer = setTimeout(end, 0);
      else if (longestSeconds < Infinity) timer = setTimeout(end, Math.max(seconds, longestSeconds) * 1000);
    };
    this.prolong();
    const stopListening = onAbort(caller, end);
    try {
      return await Promise.race([work, ended]);
    } catch (error) {
      this.abort();
      throw error;
    } finally {
      this.prolong = () => {};
      stop();
      stopListening();
    }
  }
}
