// One attempt at a job: its lease, its handler, and what the handler's result means for the job.

import { LeaseLost, ReplyEnded, ReplyError, RetryAfter, Unavailable } from "../base/errors.js";
import { LONGEST_TIMER_SECONDS } from "../base/time.js";
import { textOfError, warn } from "../base/warnings.js";
import { Lease } from "../leases/lease.js";
import { publicReason } from "../replies/log.js";
import { QueuedReply } from "../replies/queued.js";

/** @typedef {{ result: string, reason?: string, delay?: number, publicReason?: string }} JobOutcome */

/** How long the worker waits for a handler that it has interrupted. */
export const CLEANUP_SECONDS = 1;
/** Also for a lost lease. If that has expired, the server has counted a death, and ignores this. */
export const RELEASE = { result: "release" };
export const POSTPONED = { result: "release", delay: 1 };
const DECISIVE = [ReplyError, RetryAfter, Unavailable, ReplyEnded];

/** One attempt at a job. */
export class Job {
  #watch;

  /** @param {any} claimed @param {() => Lease} watch */
  constructor({ id, data, attempt, reply }, watch) {
    this.#watch = watch;
    this.id = String(id);
    this.data = data;
    /** 1 at first, and one more after each failure or death. An outage or a stop of the worker does not count. */
    this.attempt = Number(attempt);
    /** @type {string | null} The id of the reply that has queued it. */
    this.replyId = reply?.id ?? null;
  }

  /** Aborts when this attempt loses the job. Pass it to the handler's requests, and to `reply.run`. */
  get signal() {
    return this.#watch().signal;
  }

  /** Pass it as `lease` of the handler's writes. They fail once this attempt has ended or lost the job. */
  get lease() {
    return this.#watch();
  }
}

/** Only the job's outcome ends this lease: the server would take an earlier end for a death. */
class JobLease extends Lease {
  get ending() {
    return this;
  }

  async release() {}

  check() {
    super.check();
    if (!this.isHeld) throw new LeaseLost(`lease ${this.name}: its job has ended. Await background work in the job.`);
  }
}

export class Attempt {
  /** @type {AbortSignal | undefined} That of the lease, once the handler has access to it. */
  #watched;
  /** @type {((outcome: JobOutcome) => void) | undefined} */
  #settle;
  #timer = 0;

  /**
   * @param {import("./worker.js").Context} context @param {any} claimed
   * @param {import("../base/time.js").Deadline} deadline
   */
  constructor({ transport, queue }, claimed, deadline) {
    this.claimed = claimed;
    this.deadline = deadline;
    this.subject = `queue ${queue.name}: job ${claimed.id}`;
    this.lease = new JobLease(transport, claimed.lease.name, claimed.lease.token, deadline);
    this.reply = claimed.reply && new QueuedReply(transport, queue.name, claimed);
    // A task before the handler's, since a warning is printed later, and the handler may end the process.
    if (claimed.deaths > 0) warn(`${this.subject}: a worker has died or stalled with it, so it runs again.`);
  }

  /** @param {import("./worker.js").Context} context @returns {Promise<JobOutcome>} */
  async run({ handler, timeout }) {
    if (!("data" in this.claimed)) return { result: "fatal", reason: "the job cannot be decoded" };
    let overdue;
    const expire = () => {
      const error = new DOMException(`the attempt exceeded its time limit of ${timeout} s`, "TimeoutError");
      overdue = this.#outcomeOf(error);
      this.interrupt(error);
    };
    if (timeout < LONGEST_TIMER_SECONDS) this.#timer = setTimeout(expire, timeout * 1000);
    const outcome = await new Promise((resolve) => this.#call(handler).then(this.#settle = resolve));
    clearTimeout(this.#timer);
    this.lease._end();
    return overdue ?? outcome;
  }

  /** @param {Error} [cause] With it, the attempt soon ends even if its fenced handler does not. */
  interrupt(cause) {
    this.lease._lose(cause);
    if (!cause || !this.#settle) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#settle, CLEANUP_SECONDS * 1000, RELEASE);
  }

  /** @param {(job: Job) => unknown} handler @returns {Promise<JobOutcome>} */
  async #call(handler) {
    try {
      if (this.reply && this.claimed.retries > 0) await this.reply.reopen(this.lease);
      await handler(new Job(this.claimed, () => (this.#watched = this.lease.signal, this.lease)));
      // A handler that can have seen the loss of its lease may have returned early because of it.
      if (!this.#watched?.aborted) return { result: "done" };
    } catch (error) {
      if (this.lease.isHeld) return this.#outcomeOf(error);
    }
    if (!this.lease.signal.reason.cause) warn(`${this.subject}: attempt ${this.claimed.attempt} has lost its lease.`);
    return RELEASE;
  }

  /** @param {unknown} error Its `cause` and the members of an AggregateError count too. @returns {JobOutcome} */
  #outcomeOf(error) {
    const errors = new Set([error]);
    for (const each of errors) innerErrors(each).forEach((inner) => errors.add(inner));
    const leaves = /** @type {any[]} */ ([...errors].filter((each) => innerErrors(each).length === 0));
    const [final, delayed, outage, ended] = DECISIVE.map((kind) => leaves.find((each) => each instanceof kind));
    const hasEnded = ended && leaves.every((each) => each instanceof ReplyEnded);
    // A job that an operator has retried must not vanish unanswered.
    if (hasEnded && !(this.claimed.retries > 0 && ended.status === "failed")) return { result: "done" };
    if (outage && !final && !delayed) return POSTPONED;
    const reason = [...errors].map(textOfError).join(", caused by ").slice(0, 1000).replace(/\p{Surrogate}/gu, "?");
    warn(`${this.subject}: attempt ${this.claimed.attempt} has failed. ${reason}`, error);
    const shown = publicReason(final ?? (error instanceof AggregateError ? leaves[0] : error));
    return { result: final || hasEnded ? "fatal" : "error", reason, delay: delayed?.seconds, publicReason: shown };
  }
}

/** @param {unknown} error @returns {unknown[]} */
function innerErrors(error) {
  if (!(error instanceof Error) || DECISIVE.some((kind) => error instanceof kind)) return [];
  return error instanceof AggregateError ? error.errors : error.cause instanceof Error ? [error.cause] : [];
}
