// One job in a worker: its claim, its handler and its outcome.

import { LeaseLost, RaftdError } from "./errors.js";
import { membersOf, replyOf } from "./queue-layout.js";
import {
  afterDeath,
  afterError,
  describe,
  handedBack,
  isOutage,
  needsIsolation,
  undecodable,
} from "./queue-outcomes.js";
import { pauseAfterLostClaim } from "./queue-scheduler.js";
import { Postponed } from "./reply-turn.js";
import { warn } from "./runtime.js";
import { forwardAbort, sleep } from "./time.js";

/** @typedef {import("./lease.js").Lease} Lease */
/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./queue-outcomes.js").JobOutcome} JobOutcome */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/**
 * @typedef {object} Context What the runners of a worker share.
 * @property {import("./queue-store.js").JobStore} store
 * @property {import("./queue-leases.js").LeasePool} leases
 * @property {import("./queue-scheduler.js").Scheduler} scheduler
 * @property {import("./queue-outcomes.js").Settings} settings
 * @property {(job: Job) => unknown} handler
 */

export const TICK_SECONDS = 0.1;
export const RETRY_SECONDS = 0.5;
/** A fatal job of one queue must not kill a job that runs alone in the worker of another. */
let isIsolating = false;

/** One attempt at a job. */
export class Job {
  /** @type {Lease | undefined} */
  #lease;
  #hasShownLease = false;

  /**
   * @param {{ id: string, data: any, attempt: number, replyId: string | null }} facts
   * @param {Lease} lease @param {AbortSignal} signal
   */
  constructor({ id, data, attempt, replyId }, lease, signal) {
    this.#lease = lease;
    this.id = id;
    this.data = data;
    /** 1 at first, and one more after each failure or death. An outage or a stop of the worker does not count. */
    this.attempt = attempt;
    /** The id of the reply that has queued it, or null. */
    this.replyId = replyId;
    /** Aborts when this attempt loses the job. Pass it to the handler's requests, and to `reply.run`. */
    this.signal = signal;
  }

  /** Pass it as `lease` of the handler's writes. They fail once this attempt has ended or lost the job. */
  get lease() {
    if (!this.#lease) throw new LeaseLost(`job ${this.id}: its handler has ended. Await its background work there.`);
    this.#hasShownLease = true;
    return this.#lease;
  }

  /** Not part of the public API. True if the program never got the lease, which can then serve another job. */
  _reclaimLease() {
    if (!this.#hasShownLease) this.#lease = undefined;
    return !this.#hasShownLease;
  }
}

export class JobRunner {
  #context;
  #run;
  /** @type {Lease | undefined} */
  #lease;
  #isHandedBack = false;

  /** @param {Context} context @param {import("./queue-scheduler.js").Run} run */
  constructor(context, run) {
    this.#context = context;
    this.#run = run;
  }

  handBack() {
    this.#isHandedBack = true;
    this.#lease?._lose(new Error("the worker is stopping"));
  }

  /** If it fails after the claim, the scheduler hands the job back. */
  async run() {
    const { store, leases, scheduler } = this.#context;
    let isReusable = false;
    try {
      let claimed;
      try {
        this.#lease = await leases.take(this.#run.entry.progress.token);
        const askedAt = performance.now();
        claimed = await store.claim(this.#run, this.#lease);
        if (!claimed) await sleep(pauseAfterLostClaim((performance.now() - askedAt) / 1000));
      } finally {
        scheduler.endWrite(this.#run.slot.key, claimed?.entry.revision ?? 0);
      }
      isReusable = !claimed || await this.#runClaimed(claimed.entry, claimed.record, this.#lease);
    } finally {
      if (this.#lease && isReusable) leases.giveBack(this.#lease);
      else if (this.#lease) leases.drop(this.#lease);
    }
  }

  /**
   * Returns whether the lease can serve another job.
   * @param {JobEntry} entry @param {KeyValue | null} record @param {Lease} lease
   */
  async #runClaimed(entry, record, lease) {
    const members = record ? membersOf(record) : {};
    if (!record || !("data" in members)) {
      await this.#settle(entry, record, undecodable(entry.progress), lease);
      return false;
    }
    const attempt = entry.progress.failures + entry.progress.deaths + 1;
    const loss = new AbortController();
    const unsubscribe = forwardAbort(lease.signal, loss);
    const facts = { id: entry.id, data: members.data, attempt, replyId: replyOf(members)?.id ?? null };
    const job = new Job(facts, lease, loss.signal);
    let outcome;
    if (needsIsolation(entry.progress)) [entry, outcome] = await this.#attemptAlone(entry, job, lease);
    else outcome = await this.#attempt(entry, job, lease);
    unsubscribe();
    const isReusable = job._reclaimLease();
    if (outcome.kind === "complete" && await this.#complete(entry, record, !isReusable && lease.isHeld)) {
      return isReusable;
    }
    await this.#settle(entry, record, outcome, lease);
    return false;
  }

  /** @param {JobEntry} entry @param {Job} job @param {Lease} lease @returns {Promise<[JobEntry, JobOutcome]>} */
  async #attemptAlone(entry, job, lease) {
    const { store, scheduler } = this.#context;
    while (scheduler.runs.size > 1 || isIsolating) {
      if (scheduler.isStopping || !lease.isHeld) return [entry, handedBack(entry.progress)];
      await sleep(TICK_SECONDS);
    }
    isIsolating = true;
    try {
      const marked = await store.markAlone(entry);
      return marked ? [marked, await this.#attempt(marked, job, lease)] : [entry, handedBack(entry.progress)];
    } finally {
      isIsolating = false;
    }
  }

  /** @param {JobEntry} entry @param {Job} job @param {Lease} lease @returns {Promise<JobOutcome>} */
  async #attempt({ progress }, job, lease) {
    const { scheduler, settings, handler } = this.#context;
    if (scheduler.isStopping || !lease.isHeld) return handedBack(progress);
    let failure;
    try {
      await handler(job);
    } catch (error) {
      failure = { error };
    }
    const { aborted, reason } = lease.signal;
    if (this.#isHandedBack || (aborted && isOutage(reason))) return handedBack(progress);
    if (aborted) {
      warn(`job ${job.id}: its lease was lost during attempt ${job.attempt}.`);
      return afterDeath(progress, settings);
    }
    if (!failure) return { kind: "complete" };
    const outcome = afterError(progress, failure.error, settings);
    if (outcome.kind !== "complete" && !(failure.error instanceof Postponed)) {
      const action = outcome.kind === "set aside" ? "is set aside" : "will be retried";
      const detail = (failure.error instanceof Error && failure.error.stack) || describe(failure.error);
      warn(`job ${job.id}: attempt ${job.attempt} has failed, and the job ${action}. ${detail}`);
    }
    return outcome;
  }

  /** @param {JobEntry} entry @param {KeyValue} record @param {boolean} endsLease */
  async #complete(entry, record, endsLease) {
    const { store, scheduler } = this.#context;
    const freed = scheduler.isAccepting ? this.#run.slot.key : null;
    if (freed) scheduler.beginWrite(freed);
    // `#settle` retries it, and reports the error.
    const revision = await store.complete(entry, record, freed, endsLease).catch(() => 0);
    if (freed) scheduler.endWrite(freed, revision);
    return revision > 0;
  }

  /**
   * Outlasts an outage, so that a completed job does not run again.
   * @param {JobEntry} entry @param {KeyValue | null} record @param {JobOutcome} outcome @param {Lease} lease
   */
  async #settle(entry, record, outcome, lease) {
    lease._lose(new Error("the attempt has ended"));
    for (;; await sleep(RETRY_SECONDS)) {
      try {
        return await this.#context.store.settle(entry, record, outcome);
      } catch (error) {
        if (this.#isHandedBack || !(error instanceof RaftdError)) throw error;
        warn(`job ${entry.id}: cannot store its outcome, and will retry: ${error.message}`);
      }
    }
  }
}
