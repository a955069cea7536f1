// Limits on the requests that one client has in flight, and so on its connections.

import { LONGEST_TIMER_SECONDS, onAbort } from "../base/time.js";

/** A transfer whose source or consumer blocks for this long gives up its slot. */
const IDLE_SECONDS = 0.5;

/** Each kind of request has its own lane, so that no kind can exhaust another's slots. Watches need no slot. */
export class Pool {
  calls = new Lane(64);
  renewals = new Lane(64);
  waits = new Lane(128);
  uploads = new Lane(32);
  downloads = new Lane(32);
}

/** A fixed number of slots with a first-in, first-out queue. */
class Lane {
  #free;
  /** @type {Waiter | undefined} The queue is a linked list. It is empty while a slot is free. */
  #first;
  /** @type {Waiter | undefined} */
  #last;
  /** @type {{ since: number, reason: string } | undefined} */
  #outage;
  #respondedAt = -Infinity;

  /** @param {number} size */
  constructor(size) {
    this.#free = size;
  }

  /** A slot, if one is free now. */
  tryEnter() {
    if (this.#free === 0) return undefined;
    this.#free--;
    return this.#slot();
  }

  /**
   * Waits for a slot. Undefined if the signal aborts or the time passes first.
   * @param {number} seconds May be Infinity. @param {AbortSignal} [signal] @returns {Promise<Slot | undefined>}
   */
  enter(seconds, signal) {
    if (signal?.aborted) return Promise.resolve(undefined);
    if (this.#free > 0) return Promise.resolve(this.tryEnter());
    return new Promise((resolve) => {
      const settle = (/** @type {Slot=} */ slot) => {
        waiter.admit = undefined;
        clearTimeout(timer);
        stopListening();
        resolve(slot);
      };
      /** @type {Waiter} */
      const waiter = { admit: settle };
      const timer = seconds > LONGEST_TIMER_SECONDS ? undefined : setTimeout(() => settle(), seconds * 1000);
      const stopListening = onAbort(signal, () => settle());
      if (this.#last) this.#last.next = waiter;
      else this.#first = waiter;
      this.#last = waiter;
    });
  }

  /** Records that the cluster has responded to a call of this lane, which ends an outage. */
  responded() {
    this.#respondedAt = performance.now();
    this.#outage = undefined;
  }

  /**
   * Records that a call has run out of time. That is an outage if no other call got a response meanwhile.
   * @param {number} since When the call got its slot, by `performance.now()`. @param {string} reason
   */
  timedOut(since, reason) {
    if (this.#respondedAt < since) this.#outage ??= { since, reason };
  }

  /**
   * The part of a call's time in the queue that counts towards its timeout: what it spent during the current outage.
   * So a queue of any length drains on a healthy cluster, and fails within about one timeout on a dead one.
   * @param {number} queuedAt By `performance.now()`.
   */
  outageAfter(queuedAt) {
    if (!this.#outage) return { seconds: 0, reason: "" };
    const { since, reason } = this.#outage;
    return { seconds: (performance.now() - Math.max(since, queuedAt)) / 1000, reason };
  }

  /** @returns {Slot} */
  #slot() {
    return new Slot(() => {
      while (this.#first) {
        const { admit, next } = this.#first;
        this.#first = next;
        if (!next) this.#last = undefined;
        if (admit) return admit(this.#slot());
      }
      this.#free++;
    });
  }
}

/** @typedef {{ admit?: (slot: Slot) => void, next?: Waiter }} Waiter Without `admit` it has given up. */

/** The right to have one request in flight. */
export class Slot {
  /** @type {(() => void) | undefined} */
  #release;
  #timer = 0;

  /** @param {() => void} [release] */
  constructor(release) {
    this.#release = release;
  }

  /** May be called more than once. */
  release() {
    const release = this.#release;
    this.#release = undefined;
    clearTimeout(this.#timer);
    release?.();
  }

  /** The transfer now waits for the caller's code, which may itself be waiting for a queued transfer. */
  pause() {
    clearTimeout(this.#timer);
    if (this.#release) this.#timer = setTimeout(() => this.release(), IDLE_SECONDS * 1000);
  }

  resume() {
    clearTimeout(this.#timer);
  }
}
