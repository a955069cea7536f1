// A reply as server-sent events for a browser.

import { Forbidden, InvalidRequest, LogReset, NotFound, Stopped, Unavailable } from "../base/errors.js";
import { Deadline, forwardAbort, sleep } from "../base/time.js";
import { KEEPALIVE } from "./formats.js";
import { OVERDUE } from "./log.js";
import { isRetrying, isUnattended, outcomeOf, timeoutOf } from "./outcomes.js";
import { checkIsPlain } from "./pending.js";

/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("./formats.js").EventSourceFormat | import("./formats.js").AISDKFormat} Format */
/**
 * @typedef {{ kind: "entry", entry: import("../logs/follower.js").StreamEntry }
 *   | { kind: "reset" } | { kind: "pause" } | { kind: "end" }} Step What a reader sees next in the reply's log.
 */

const KEEPALIVE_SECONDS = 5;
/** After this long without a piece, a reader checks whether the job has failed. The pauses then double. */
const FIRST_PAUSE_SECONDS = 1;
const SHORTEST_PAUSE_SECONDS = 0.1;

/** One response. */
export class ReplyEvents {
  #reply;
  #after;
  #signal;
  /** @type {Outcome} As of the last review. */
  #outcome = { status: "open", reason: null };
  /** True if the reply has failed for lack of a job, and this reader may not close its log. */
  #isAbandoned = false;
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
      for await (const text of this.#texts(format, deadline, reading.signal)) if (text) yield text;
    } catch (error) {
      // A server or proxy may end the response normally after an exception.
      const end = format.end({ status: "open", reason: null });
      if (end) yield end;
      if (!(error instanceof Unavailable || reading.signal.aborted)) throw error;
    } finally {
      unsubscribe();
      reading.abort();
    }
  }

  /**
   * The body after its opening. A text may be empty.
   * @param {Format} format @param {Deadline} deadline @param {AbortSignal} signal
   */
  async *#texts(format, deadline, signal) {
    await this.#review();
    if (this.#outcome.status !== "gone") yield format.start();
    const steps = this.#follow(signal);
    let next = readAhead(steps);
    while (this.#outcome.status !== "gone" && !this.#isAbandoned) {
      yield this.#notice(format);
      const step = await orPause(next, this.#secondsToWait(deadline));
      signal.throwIfAborted();
      if (step.kind === "end") {
        await this.#review();
        break;
      }
      if (step.kind !== "pause") next = readAhead(steps);
      const text = this.#apply(step, format);
      yield text;
      if (text && deadline.left === 0 && this.#outcome.status === "open") break;
      if (step.kind === "pause") await this.#review();
    }
    yield this.#notice(format) + format.end(this.#outcome);
  }

  /** @param {Deadline} deadline */
  #secondsToWait(deadline) {
    const quiet = Math.max(FIRST_PAUSE_SECONDS, (performance.now() - this.#quietSince) / 1000);
    return Math.max(SHORTEST_PAUSE_SECONDS, Math.min(this.#pause, quiet, deadline.left));
  }

  /**
   * Records a step, and returns its text.
   * @param {Exclude<Step, { kind: "end" }>} step @param {Format} format
   */
  #apply(step, format) {
    if (step.kind === "pause") return KEEPALIVE;
    this.#quietSince = performance.now();
    if (step.kind === "reset") {
      this.#retryIndex &&= 0;
      return format.reset();
    }
    if (step.entry.index >= (this.#retryIndex ?? 0)) this.#isRetrying = false;
    return format.entry(step.entry);
  }

  /**
   * The first one may be false, since a page that reconnects still has the last value.
   * @param {Format} format
   */
  #notice(format) {
    const value = this.#isRetrying && this.#outcome.status === "open";
    if (this.#retryIndex === undefined || value === this.#wasRetrying) return "";
    this.#wasRetrying = value;
    return format.retrying(value);
  }

  /**
   * The pieces up to the end of the log. After a reset, they begin again at the first one.
   * @param {AbortSignal} signal @returns {AsyncGenerator<Step, Step>}
   */
  async *#follow(signal) {
    for (;;) {
      try {
        for await (const entry of this.#reply.log.follow({ after: this.#after, wait: Infinity, signal })) {
          if (entry.id === undefined) yield { kind: "entry", entry };
        }
        return { kind: "end" };
      } catch (error) {
        if (error instanceof Stopped || error instanceof NotFound || signal.aborted) return { kind: "end" };
        if (!(error instanceof LogReset || (error instanceof InvalidRequest && this.#after))) throw error;
      }
      this.#after = null;
      yield { kind: "reset" };
    }
  }

  /** Updates the outcome. Like every reader, it settles a reply that has ended, and fails one that has no job. */
  async #review() {
    const info = await this.#reply.log.info();
    checkIsPlain(this.#reply.log.name, info?.state);
    if (info) this.#pause = Math.min(KEEPALIVE_SECONDS, timeoutOf(info));
    if (info?.state?.retrying && !info.closed) this.#retryIndex = info.nextIndex;
    this.#isRetrying = isRetrying(info);
    if (info && this.#unattended.revision !== info.revision) this.#unattended.since = performance.now();
    this.#unattended.revision = info && isUnattended(info) ? info.revision : null;
    try {
      this.#outcome = await this.#reply.review(info, (performance.now() - this.#unattended.since) / 1000);
    } catch (error) {
      // A token that can only read leaves the writes to others.
      if (!(error instanceof Forbidden)) throw error;
      this.#isAbandoned = Boolean(info && isUnattended(info));
      this.#outcome = this.#isAbandoned ? { status: "failed", reason: OVERDUE } : outcomeOf(info);
    }
  }
}

/**
 * Starts to read the next step. The read continues while the response is suspended, and its error may never be awaited.
 * @param {AsyncGenerator<Step, Step>} steps
 */
function readAhead(steps) {
  const step = steps.next().then(({ value }) => value);
  step.catch(() => {});
  return step;
}

/**
 * The step, or a pause if it takes longer than `seconds`.
 * @param {Promise<Step>} step @param {number} seconds @returns {Promise<Step>}
 */
function orPause(step, seconds) {
  const timer = new AbortController();
  const pause = sleep(seconds, timer.signal).then(() => /** @type {const} */ ({ kind: "pause" }));
  return Promise.race([step, pause]).finally(() => timer.abort());
}
