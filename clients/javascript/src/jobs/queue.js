// A job queue: its producers, workers and operators.

import { Conflict } from "../base/errors.js";
import { stringify } from "../base/json.js";
import { Deadline, sleep } from "../base/time.js";
import { check, checkRange, FUNCTION, STRING } from "../core/arguments.js";
import { processName, uniqueId } from "../core/ids.js";
import { checkOptions, takeNoOptions } from "../core/options.js";
import { ifRevision, jsonBody, segment } from "../core/wire.js";
import { fits, NewJob } from "../replies/new-job.js";
import { QueuedReply } from "../replies/queued.js";
import { Worker } from "./worker.js";

/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../replies/new-job.js").NewJobOptions} NewJobOptions */
/**
 * @typedef {object} WorkOptions
 * @property {number} [concurrency] 16 by default.
 * @property {number} [attempts] A job is set aside after so many failures: 10 by default.
 * @property {number} [timeout] An attempt that takes longer fails, and its `signal` aborts. No limit by default.
 * @property {number} [leaseTtl] If this worker dies, others take its jobs after this time: 10 by default.
 * @property {number} [backoff] The delay of the first retry, which doubles each time: 1 by default.
 * @property {number} [grace] How long jobs may continue after `signal`: 8 by default. The rest are handed back.
 * @property {boolean} [untilEmpty] Returns once no job is waiting, delayed or running.
 * @property {AbortSignal} [signal] Stops the worker.
 */
/**
 * @typedef {Record<"waiting" | "delayed" | "running" | "failed" | "workers", number> & { oldestAge: number | null }}
 *   QueueStats `workers` counts those that hold a job. `oldestAge` is the seconds since the oldest waiting job was due.
 */

const DEFAULTS = { concurrency: 16, attempts: 10, timeout: Infinity, leaseTtl: 10, backoff: 1, grace: 8 };

/** A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id. */
export class FailedJob {
  #write;

  /** @param {import("../core/transport.js").Transport} transport @param {string} queue @param {any} members */
  constructor(transport, queue, { id, data = null, reason = "", failures, deaths, time, revision }) {
    /** @type {(method: string, rest: string, member: string) => Promise<boolean>} */
    this.#write = async (method, rest, member) => {
      const request = route(queue, method, `/jobs/${segment(id)}${rest}`, member);
      return Boolean((await transport.write({ ...request, headers: ifRevision(revision) })).json[member]);
    };
    this.id = String(id);
    /** Null if the job cannot be decoded. */
    this.data = data;
    this.reason = String(reason);
    this.attempts = Number(failures + deaths);
    this.failedAt = new Date(time);
  }

  /** Queues it again, with all its attempts. Returns false if it was retried, deleted or replaced meanwhile. */
  retry() {
    return this.#write("POST", "/retry", "retried");
  }

  /** Returns false if it was retried, deleted or replaced meanwhile. */
  delete() {
    return this.#write("DELETE", "", "cancelled");
  }
}

/** Jobs that workers run at least once, roughly oldest first. A job can run again after a crash. */
export class Queue {
  #transport;

  /** @param {import("../core/transport.js").Transport} transport @param {string} name */
  constructor(transport, name) {
    check("name", name, STRING);
    checkRange(fits(name, 200) && !name.includes("/"), "the name of a queue must have 1 to 200 bytes, and no slash");
    this.#transport = transport;
    this.name = name;
  }

  /**
   * Queues a job with JSON `data`, which is due after `delay`. `id` is random by default. Returns false, and stores
   * nothing, if a job with this id is waiting, delayed or running. With `replace` it takes that job's place, and starts
   * only after a running attempt has ended. So a job can schedule its own next run.
   * @param {unknown} data
   * @param {NewJobOptions & { replace?: boolean } & import("../core/transport.js").RetriedOptions} [options]
   */
  async add(data, options) {
    const { id, delay, replace, ...terms } = checkOptions("Queue.add", options);
    const { _text: text } = new NewJob(this.name, data, { id, delay });
    const job = `{"data":${text},${stringify({ id: id ?? await uniqueId(), delay, replace }).slice(1)}`;
    const request = { ...route(this.name, "POST", "/jobs", "added"), ...jsonBody(`{"jobs":[${job}]}`) };
    return Boolean((await this.#transport.write(request, terms)).json.added[0]);
  }

  /**
   * Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which begins
   * with that of its conversation. The job replaces another with its id.
   * @param {unknown} data @param {NewJobOptions} [options]
   */
  job(data, options) {
    return new NewJob(this.name, data, checkOptions("Queue.job", options));
  }

  /**
   * Calls `handler` for up to `concurrency` jobs at a time, until `signal` aborts. A job is done when its handler returns
   * or throws ReplyEnded. After another error it is retried, and finally set aside; after ReplyError at once.
   * It outlasts outages, but throws if the cluster rejects its token or settings at the start.
   * @param {(job: import("./attempt.js").Job) => unknown} handler @param {WorkOptions} [options]
   */
  async work(handler, options) {
    check("the first argument of work", handler, FUNCTION);
    const { signal, untilEmpty = false, ...given } = checkOptions("Queue.work", options);
    const settings = { ...DEFAULTS, ...given, untilEmpty, handler, worker: await processName() };
    const parts = { transport: this.#transport, queue: this, claim: route(this.name, "POST", "/claim", "jobs") };
    await new Worker({ ...settings, ...parts, closing: new AbortController() }).work(signal);
  }

  /** @param {CallOptions} [options] @returns {Promise<QueueStats>} */
  async stats(options) {
    const terms = checkOptions("Queue.stats", options);
    const { json } = await this.#transport.call(route(this.name, "GET", "", "waiting"), terms);
    const { waiting, delayed, running, failed, workers, oldest_wait: oldestAge } = json;
    return { waiting, delayed, running, failed, workers, oldestAge };
  }

  /**
   * The jobs that were set aside and whose id has this prefix.
   * @param {CallOptions} [options] @returns {AsyncGenerator<FailedJob, void>}
   */
  failed(prefix = "", options) {
    check("prefix", prefix, STRING);
    const request = route(this.name, "GET", "/jobs", "jobs", { state: "failed", prefix, data: true });
    const failedJob = (/** @type {unknown} */ members) => new FailedJob(this.#transport, this.name, members);
    return this.#transport.items(request, (page) => page.jobs.map(failedJob), checkOptions("Queue.failed", options));
  }

  /**
   * Deletes this job in any state, and returns whether it existed. It loses its lease, and its reply is stopped.
   * @param {string} id @param {CallOptions} [options]
   */
  async cancel(id, options) {
    const terms = checkOptions("Queue.cancel", options);
    const job = (await this.#transport.find(route(this.name, "GET", `/jobs/${segment(id)}`, "state"), terms))?.json;
    const deletion = route(this.name, "DELETE", `/jobs/${segment(id)}`, "cancelled");
    const isCancelled = Boolean(job && (await this.#transport.write(deletion, terms)).json.cancelled);
    if (isCancelled && job.reply) await new QueuedReply(this.#transport, this.name, job).cancel();
    return isCancelled;
  }

  /**
   * Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs lose their
   * leases, and it waits for their handlers to end. Throws Conflict if one still runs after `wait`, 60 by default.
   * @param {string} prefix @param {CallOptions & { wait?: number }} [options]
   */
  async remove(prefix, options) {
    check("prefix", prefix, STRING);
    const { wait, ...terms } = checkOptions("Queue.remove", options);
    checkRange(prefix, "prefix must not be empty");
    let count = 0;
    for (let page = { more: true, cancelled: 0 }; page.more; count += page.cancelled) {
      page = (await this.#transport.write(route(this.name, "DELETE", "/jobs", "cancelled", { prefix }), terms)).json;
    }
    const running = route(this.name, "GET", "/jobs", "jobs", { state: "running", prefix });
    const cancelled = (/** @type {{ jobs: any[] }} */ page) => page.jobs.filter((job) => job.cancelled);
    for (const deadline = new Deadline(Number(wait ?? 60));; await sleep(0.1)) {
      const { value: job } = await this.#transport.items(running, cancelled, terms).next();
      if (!job) return count;
      const problem = `the jobs ${prefix}* are removed, but the handler of ${job.id} is still running`;
      if (!deadline.left) throw new Conflict(`queue ${this.name}: ${problem}. Call it again, or stop its worker.`);
    }
  }
}

takeNoOptions(FailedJob, ["retry", "delete"], { isWrite: true, neverCreates: true });

/** @param {string} queue @param {string} method @param {string} rest @param {string} member One of the response. */
function route(queue, method, rest, member, query = {}) {
  return { subject: `queue ${queue}`, method, path: `/v1/queues/${segment(queue)}${rest}`, query, expects: [member] };
}
