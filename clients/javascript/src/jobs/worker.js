// A worker of a job queue: it claims jobs, runs them, and reports their outcomes with its next claims.

import { Forbidden, InvalidRequest, RaftdError, Unauthorized, Unavailable, WrongAddress } from "../base/errors.js";
import { stringify } from "../base/json.js";
import { Deadline, forwardAbort, sleep, soon } from "../base/time.js";
import { warn } from "../base/warnings.js";
import { jsonBody } from "../core/wire.js";
import { tickOf } from "../leases/lease.js";
import { QueuedReply } from "../replies/queued.js";
import { Attempt, CLEANUP_SECONDS, POSTPONED, RELEASE } from "./attempt.js";
import { Renewals } from "./renewals.js";

/** @typedef {import("./attempt.js").JobOutcome} JobOutcome */
/**
 * @typedef {Required<Omit<import("./queue.js").WorkOptions, "signal">> & { handler: (job: any) => unknown, worker: string,
 *   transport: import("../core/transport.js").Transport, claim: import("../core/transport.js").Request,
 *   queue: import("./queue.js").Queue, closing: AbortController }} Context
 */

/** An outcome need not wait for the claim in flight. */
const CLAIMS_IN_FLIGHT = 2;
const MAX_BATCH = 250;
const POLL_SECONDS = 0.02;
const MISCONFIGURED = [Unauthorized, Forbidden, WrongAddress, InvalidRequest];
/** A fatal job of one queue must not kill a job that runs alone in the worker of another. */
let isIsolating = false;

export class Worker {
  #context;
  #renewals;
  /** @type {Set<Attempt>} Those without an outcome. */
  #active = new Set();
  /** @type {[Attempt, JobOutcome][]} Not yet sent. */
  #outcomes = [];
  /** @type {Set<{ count: number, deadline: Deadline }>} In flight. */
  #claims = new Set();
  #claimCount = 0;
  #replyWrites = 0;
  #isWaiting = false;
  #isDue = false;
  #isScheduled = false;
  /** Once the cluster has accepted this worker, it outlasts errors such as an expired token. */
  #hasWorked = false;
  #isFailing = false;
  #stopping = new AbortController();

  /** @param {Context} context */
  constructor(context) {
    this.#context = context;
    this.#renewals = new Renewals(context);
  }

  /** @param {AbortSignal} [signal] */
  async work(signal) {
    const { leaseTtl, grace, transport, closing } = this.#context;
    const unsubscribe = forwardAbort(signal, this.#stopping);
    const reminders = setInterval(() => this.#reportStopping(), 1000 * leaseTtl / 3);
    const isBusy = () => this.#active.size + this.#outcomes.length + this.#claims.size + this.#replyWrites > 0;
    await this.#tickWhile(() => !this.#stopping.signal.aborted, Infinity, tickOf(leaseTtl), this.#stopping.signal);
    await this.#tickWhile(isBusy, grace, POLL_SECONDS);
    for (const attempt of this.#active) attempt.interrupt(new Error("the worker is stopping"));
    await this.#tickWhile(isBusy, CLEANUP_SECONDS + transport.timeout, POLL_SECONDS);
    unsubscribe();
    clearInterval(reminders);
    closing.abort();
    if (this.#stopping.signal.reason?.fatalError) throw this.#stopping.signal.reason.fatalError;
  }

  /** @param {() => boolean} condition @param {number} seconds @param {number} pause @param {AbortSignal} [signal] */
  async #tickWhile(condition, seconds, pause, signal) {
    for (const deadline = new Deadline(seconds); condition() && deadline.left > 0; await sleep(pause, signal)) {
      this.#renewals.tick();
      this.#schedule();
    }
  }

  /** Dispatches after the handlers that are ready, so that their outcomes share a claim. */
  #schedule() {
    this.#renewals.catchUp();
    if (!this.#isScheduled) soon(() => this.#context.closing.signal.aborted || this.#dispatch());
    this.#isScheduled = true;
  }

  #dispatch() {
    this.#isScheduled = false;
    const { concurrency } = this.#context;
    // After a stall, the server has put back jobs that this worker may yet complete. A claim would start them again.
    const isStalled = this.#renewals.lapse.left > 0 &&
      (this.#outcomes.length + this.#claims.size > 0 || [...this.#active].some(({ lease }) => !lease.isHeld));
    let free = this.#stopping.signal.aborted || isStalled ? 0 : concurrency - this.#active.size;
    for (const { count } of this.#claims) free -= count;
    while (this.#claims.size < CLAIMS_IN_FLIGHT && (this.#outcomes.length > 0 || (this.#isDue && free > 0))) {
      const outcomes = this.#outcomes.splice(0, MAX_BATCH);
      const count = Math.max(0, Math.min(MAX_BATCH, free - this.#outcomes.length));
      free -= count;
      this.#isDue &&= count === 0;
      this.#claim(count, outcomes);
    }
    if (free > 0 && this.#claims.size === 0 && !this.#isWaiting) this.#wait();
  }

  /** Waits until a job is due, without a write. A silent node delays a job by up to `wait`. */
  async #wait() {
    this.#isWaiting = true;
    const { signal } = this.#stopping;
    const { transport, queue, untilEmpty } = this.#context;
    const wait = untilEmpty ? 0.1 : 5;
    const request = { ...this.#request({ count: 0, wait }), wait };
    if ((await this.#persist(() => transport.call(request, { signal }), signal))?.due) this.#isDue = true;
    else if (untilEmpty && this.#active.size === 0) {
      const stats = await this.#persist(async () => ({ json: await queue.stats({ signal }) }), signal);
      if (stats && stats.waiting + stats.delayed + stats.running === 0) this.#stopping.abort();
    }
    this.#isWaiting = false;
    this.#schedule();
  }

  /** @param {number} count @param {[Attempt, JobOutcome][]} reported */
  async #claim(count, reported) {
    const { transport, worker, leaseTtl, closing: { signal } } = this.#context;
    const claim = { count, deadline: new Deadline(leaseTtl) };
    this.#claims.add(claim);
    const outcomes = reported.map(([{ claimed, lease }, { publicReason: _, ...outcome }]) => {
      return { id: claimed.id, token: lease.token, ...outcome };
    });
    // All retries have one key, so that the jobs of a lost response are not left to die.
    const options = { idempotencyKey: `${worker}/${this.#claimCount++}`, signal };
    const response = await this.#persist(() => transport.write(this.#request({ count, outcomes }), options), signal);
    this.#claims.delete(claim);
    if (!response) return;
    for (const [place, [attempt, { result, reason, publicReason }]] of reported.entries()) {
      this.#renewals.held.delete(attempt);
      if (response.outcomes[place] === "failed") this.#setAside(attempt.claimed, reason, publicReason);
      if (response.outcomes[place] === "waiting" && result === "error") this.#track(attempt.reply?.retrying());
    }
    for (const job of response.failed) this.#setAside(job, job.reason);
    for (const job of response.jobs) this.#run(new Attempt(this.#context, job, claim.deadline));
    this.#isDue ||= count > 0 && response.jobs.length === count;
    this.#schedule();
  }

  /** @param {Attempt} attempt */
  async #run(attempt) {
    this.#active.add(attempt);
    this.#renewals.held.add(attempt);
    const isolates = attempt.claimed.alone && !isIsolating;
    isIsolating ||= isolates;
    const outcome = attempt.claimed.alone && !isolates ? POSTPONED : await this.#perform(attempt);
    isIsolating &&= !isolates;
    this.#active.delete(attempt);
    this.#outcomes.push([attempt, outcome]);
    this.#schedule();
  }

  /** @param {Attempt} attempt Its handler starts in a task of its own, since it may block. */
  async #perform(attempt) {
    for (await new Promise(soon); !this.#stopping.signal.aborted; await sleep(POLL_SECONDS)) {
      this.#renewals.catchUp();
      if (!attempt.lease.isHeld) break;
      if (!this.#mayStart(attempt)) continue;
      if (attempt.claimed.deaths > 0) this.#track(attempt.reply?.retrying());
      return await attempt.run(this.#context);
    }
    return RELEASE;
  }

  /** @param {Attempt} attempt If its handler blocks, all leases must survive, also those in an unread response. */
  #mayStart({ claimed, deadline }) {
    if (claimed.alone && this.#active.size + this.#outcomes.length + this.#claims.size > 1) return false;
    for (const claim of this.#claims) if (claim.deadline.left < deadline.seconds * 0.9) return false;
    return !this.#renewals.isBehind && deadline.left > deadline.seconds * 2 / 3;
  }

  /** Keeps `remove` waiting for the handlers of cancelled jobs. */
  #reportStopping() {
    const lost = [...this.#active].filter((attempt) => !this.#isFailing && !this.#renewals.held.has(attempt));
    for (const attempt of lost) this.#outcomes.push([attempt, { result: "stopping" }]);
  }

  /** @param {any} job */
  #setAside(job, reason = "", publicReason = reason) {
    const { transport, queue } = this.#context;
    warn(`queue ${queue.name}: job ${job.id} is set aside: ${reason}`);
    if (job.reply) this.#track(new QueuedReply(transport, queue.name, job).fail(publicReason));
  }

  /** @param {Promise<void> | undefined} replyWrite Only a stop waits for it. */
  async #track(replyWrite) {
    this.#replyWrites++;
    await replyWrite?.catch((error) => warn(`cannot update the reply of a job: ${error}`));
    this.#replyWrites--;
  }

  /** @param {object} members @returns {import("../core/transport.js").Request} */
  #request(members) {
    const { claim, worker, concurrency, attempts, backoff, leaseTtl } = this.#context;
    const text = stringify({ worker, concurrency, attempts, backoff, lease_ttl: leaseTtl, ...members });
    return { ...claim, ...jsonBody(text), lane: null, accepts: ({ code }) => code === "upgrade_pending" };
  }

  /** @param {() => Promise<{ json: any }>} send Retried, and its first error logged. @param {AbortSignal} signal */
  async #persist(send, signal) {
    for (; !signal.aborted; await sleep(0.5, signal)) {
      try {
        const { json } = await send();
        if (json.error) throw new Unavailable(`queue ${this.#context.queue.name}: ${json.error}.`);
        this.#hasWorked = true;
        this.#isFailing = false;
        return json;
      } catch (error) {
        const isMisconfigured = !this.#hasWorked && MISCONFIGURED.some((kind) => error instanceof kind);
        if (isMisconfigured || !(error instanceof RaftdError)) return this.#stopping.abort({ fatalError: error });
        if (!signal.aborted && !this.#isFailing) warn(`${error.message} The worker keeps trying.`);
        this.#isFailing ||= !signal.aborted;
      }
    }
  }
}
