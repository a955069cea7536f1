// A reply as server-sent events for a browser.

import { Forbidden, InvalidRequest, LogReset, NotFound, Stopped, Unavailable } from "../base/errors.js";
import { Deadline, forwardAbort, sleep } from "../base/time.js";
import { KEEPALIVE } from "./formats.js";
import { OVERDUE } from "./log.js";
import { isRetrying, isUnattended, outcomeOf, timeoutOf } from "./outcomes.js";
import { checkIsPlain } from "./pending.js";

/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("./formats.js").EventSourceFormat | import("./formats.js").AISDKFormat} Format */

const RESET = Symbol("reset");
const KEEPALIVE_SECONDS = 5;
/** After this long without a piece, a reader checks whether the job has failed. The pauses then double. */
const FIRST_PAUSE_SECONDS = 1;
const SHORTEST_PAUSE_SECONDS = 0.1;
/** @type {Outcome} The end for a reader that may not close the log. */
const ABANDONED = { status: "failed", reason: OVERDUE };
/** @type {Outcome} */
const OPEN = { status: "open", reason: null };

/** One response. */
export class ReplyEvents {
  #reply;
  #after;
  #signal;
  #pause = KEEPALIVE_SECONDS;
  /** The last revision at which the log had no job, and when it was first seen so. */
  #unattended = { revision: /** @type {unknown} */ (null), since: 0 };
  #quietSince = performance.now();
  #isRetrying = false;
  /** @type {boolean | undefined} What this response has last reported. */
  #wasRetrying;
  /** @type {number | undefined} Once an attempt has failed: the entries from here on are newer than the last review. */
  #retryIndex;

  /** @param {import("./log.js").ReplyLog} reply @param {string | null} after @param {AbortSignal} [signal] */
  constructor(reply, after, signal) {
    this.#reply = reply;
    this.#after = after;
    this.#signal = signal;
  }

  /** @param {number} duration @param {Format} format @returns {AsyncGenerator<string, void>} */
  async *events(duration, format) {
    yield format.opening;
    const deadline = new Deadline(duration);
    const reading = new AbortController();
    const unsubscribe = forwardAbort(this.#signal, reading);
    try {
      let outcome = await this.#review();
      const start = outcome.status !== "gone" && format.start();
      if (start) yield start;
      let entries = this.#follow(reading.signal);
      for (let next = entries.next(); outcome.status !== "gone" && outcome !== ABANDONED;) {
        // The read goes on while this generator is suspended, and is aborted at its end.
        next.catch(() => {});
        const notice = this.#notice(format, outcome);
        if (notice) yield notice;
        const quiet = Math.max(FIRST_PAUSE_SECONDS, (performance.now() - this.#quietSince) / 1000);
        const step = await within(next, Math.max(SHORTEST_PAUSE_SECONDS, Math.min(this.#pause, quiet, deadline.left)));
        if (reading.signal.aborted) throw reading.signal.reason;
        if (step?.done) {
          outcome = await this.#review();
          break;
        }
        if (step?.value === RESET) entries = this.#follow(reading.signal);
        if (step) this.#note(step.value === RESET ? null : step.value);
        if (step) (next = entries.next()).catch(() => {});
        const text = !step ? KEEPALIVE : step.value === RESET ? format.reset() : format.entry(step.value);
        if (text) yield text;
        if (text && deadline.left === 0 && outcome.status === "open") break;
        if (!step) outcome = await this.#review();
      }
      const end = this.#notice(format, outcome) + format.end(outcome);
      if (end) yield end;
    } catch (error) {
      // A server or proxy may end the response normally after an exception.
      const end = format.end(OPEN);
      if (end) yield end;
      if (!(error instanceof Unavailable || reading.signal.aborted)) throw error;
    } finally {
      unsubscribe();
      reading.abort();
    }
  }

  /** @param {import("../logs/follower.js").StreamEntry | null} entry Null for a reset. */
  #note(entry) {
    this.#quietSince = performance.now();
    if (!entry) this.#retryIndex &&= 0;
    else if (entry.index >= (this.#retryIndex ?? 0)) this.#isRetrying = false;
  }

  /**
   * The first one may be false, since a page that reconnects still has the last value.
   * @param {Format} format @param {Outcome} outcome
   */
  #notice(format, outcome) {
    const value = this.#isRetrying && outcome.status === "open";
    if (this.#retryIndex === undefined || value === this.#wasRetrying) return "";
    this.#wasRetrying = value;
    return format.retrying(value);
  }

  /**
   * The pieces up to the end of the log, or up to a reset.
   * @param {AbortSignal} signal @returns {AsyncGenerator<import("../logs/follower.js").StreamEntry | typeof RESET, void>}
   */
  async *#follow(signal) {
    try {
      for await (const entry of this.#reply.log.follow({ after: this.#after, wait: Infinity, signal })) {
        if (entry.id === undefined) yield entry;
      }
    } catch (error) {
      if (error instanceof Stopped || error instanceof NotFound || signal.aborted) return;
      if (!(error instanceof LogReset || (error instanceof InvalidRequest && this.#after))) throw error;
      this.#after = null;
      yield RESET;
    }
  }

  async #review() {
    const info = await this.#reply.log.info();
    checkIsPlain(this.#reply.log.name, info?.state);
    if (info) this.#pause = Math.min(KEEPALIVE_SECONDS, timeoutOf(info));
    if (info?.state?.retrying && !info.closed) this.#retryIndex = info.nextIndex;
    this.#isRetrying = isRetrying(info);
    if (info && this.#unattended.revision !== info.revision) this.#unattended.since = performance.now();
    this.#unattended.revision = info && isUnattended(info) ? info.revision : null;
    try {
      return await this.#reply.review(info, (performance.now() - this.#unattended.since) / 1000);
    } catch (error) {
      // A token that can only read leaves the writes to others.
      if (!(error instanceof Forbidden)) throw error;
      return info && isUnattended(info) ? ABANDONED : outcomeOf(info);
    }
  }
}

/**
 * The result, or null after so many seconds.
 * @template T @param {Promise<T>} work @param {number} seconds
 */
function within(work, seconds) {
  const timer = new AbortController();
  return Promise.race([work, sleep(seconds, timer.signal).then(() => null)]).finally(() => timer.abort());
}
