// Deadlines and pauses, in seconds.

/** A moment that comes even while the machine sleeps, or its time of day is set back. */
export class Deadline {
  #steady = performance.now();
  #wall = Date.now();

  /** @param {number} seconds From now. */
  constructor(seconds) {
    this.seconds = seconds;
  }

  get left() {
    return Math.max(0, this.seconds - Math.max(performance.now() - this.#steady, Date.now() - this.#wall) / 1000);
  }
}

/**
 * Ends early when the signal aborts.
 * @param {number} seconds @param {AbortSignal} [signal] @returns {Promise<void>}
 */
export function sleep(seconds, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(wake, signal?.aborted ? 0 : seconds * 1000);
    signal?.addEventListener("abort", wake);
    function wake() {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    }
  });
}

/** An exchange with a node has broken or timed out. */
export class NoAnswer extends Error {
  /** @param {any} error `fetch` hides the reason in its cause. */
  constructor(error) {
    const { code, message } = error.cause ?? error;
    super(typeof code === "string" && !message.includes(code) ? `${code} ${message}` : message);
  }
}

/** Ends one exchange with a node when the node is silent, or the caller aborts. */
export class Watchdog extends AbortController {
  /** Begins the present wait anew, because bytes have moved. */
  prolong = () => {};

  /** @template T @param {Promise<T>} work @param {number} seconds @param {AbortSignal} [caller] */
  async limit(work, seconds, caller) {
    let timer = 0;
    let end = () => {};
    /** @type {Promise<never>} */
    const ended = new Promise((_, reject) => end = () => reject(new NoAnswer(new Error("no answer in time"))));
    this.prolong = () => {
      clearTimeout(timer);
      timer = setTimeout(end, caller?.aborted ? 0 : seconds * 1000);
    };
    this.prolong();
    caller?.addEventListener("abort", end);
    try {
      return await Promise.race([work, ended]);
    } catch (error) {
      this.abort();
      throw error;
    } finally {
      this.prolong = () => {};
      clearTimeout(timer);
      caller?.removeEventListener("abort", end);
    }
  }
}
