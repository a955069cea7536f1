// A job queue: its producers, workers and operators.

import { check, FUNCTION } from "./arguments.js";
import { checkOptions, takeNoOptions } from "./options.js";
import { decodeProgress, Layout, membersOf, NewJob, STRING } from "./queue-layout.js";
import { JobStore } from "./queue-store.js";
import { Worker } from "./queue-worker.js";
import { uniqueId } from "./runtime.js";

/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/** @typedef {{ id?: string, delay?: number }} NewJobOptions */
/**
 * @typedef {object} WorkOptions
 * @property {number} [concurrency] 16 by default.
 * @property {number} [attempts] A job is set aside after so many failures: 5 by default.
 * @property {number} [leaseTtl] If this worker dies, others take its jobs after this time: 10 by default.
 * @property {number} [backoff] The delay of the first retry, which doubles each time: 1 by default.
 * @property {number} [grace] How long jobs may continue after `signal`: 8 by default. The rest are handed back.
 * @property {AbortSignal} [signal] Stops the worker.
 */

/** A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id. */
export class FailedJob {
  #resolve;

  /** @param {JobStore} store @param {string} id @param {KeyValue} entry @param {KeyValue} record */
  constructor(store, id, entry, record) {
    const { failures, deaths, token, time, reason } = decodeProgress(entry.text);
    this.#resolve = (/** @type {boolean} */ retries) => store.resolve(id, entry, token, retries);
    this.id = id;
    /** Null if the job cannot be decoded. */
    this.data = membersOf(record).data ?? null;
    this.reason = reason;
    this.attempts = failures + deaths;
    this.failedAt = new Date(time / 1000);
  }

  /** Queues it again, with all its attempts. Returns false if it was retried, deleted or replaced meanwhile. */
  retry() {
    return this.#resolve(true);
  }

  /** Returns false if it was retried, deleted or replaced meanwhile. */
  delete() {
    return this.#resolve(false);
  }
}

/** Jobs that workers run at least once, roughly oldest first. A job can run again after a crash. */
export class Queue {
  #transport;
  #client;
  #layout;
  #store;

  /** @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client @param {string} name */
  constructor(transport, client, name) {
    this.#transport = transport;
    this.#client = client;
    this.#layout = new Layout(name);
    this.#store = new JobStore(transport, client, this.#layout);
    this.name = name;
  }

  /**
   * Queues a job with JSON `data`, which is due after `delay`. `id` is random by default. Returns false, and stores
   * nothing, if a job with this id is waiting, delayed or running.
   * @param {unknown} data @param {NewJobOptions & Omit<import("./transport.js").WriteOptions, "idempotencyKey">} [options]
   */
  async add(data, options) {
    const { id, delay, ...terms } = checkOptions("Queue.add", options);
    const job = new NewJob(this.#layout, data, { id, delay });
    return await this.#store.add(job, id ?? await uniqueId(), terms);
  }

  /**
   * Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which begins
   * with that of its conversation. The job replaces another with its id.
   * @param {unknown} data @param {NewJobOptions} [options]
   */
  job(data, options) {
    return new NewJob(this.#layout, data, checkOptions("Queue.job", options));
  }

  /**
   * Calls `handler` for up to `concurrency` jobs at a time, until `signal` aborts. A job is done when its handler returns
   * or throws ReplyEnded. After another error it is retried, and finally set aside; after ReplyError at once.
   * It outlasts outages, but throws if the cluster rejects its token or settings at the start.
   * @param {(job: import("./queue-runner.js").Job) => unknown} handler @param {WorkOptions} [options]
   */
  async work(handler, options) {
    check("the first argument of work", handler, FUNCTION);
    const { signal, ...given } = checkOptions("Queue.work", options);
    const settings = { concurrency: 16, attempts: 5, leaseTtl: 10, backoff: 1, grace: 8, ...given };
    for (const [name, least] of Object.entries({ concurrency: 1, attempts: 1, leaseTtl: 1, backoff: 0, grace: 0 })) {
      const value = Reflect.get(settings, name);
      if (value < least) throw new RangeError(`${name} must be at least ${least}, not ${value}`);
    }
    const name = (await uniqueId()).slice(0, 16);
    const parts = { store: this.#store, settings, handler };
    await new Worker(this.#transport, this.#client, this.#layout, name, parts).work(signal);
  }

  /**
   * Counts the jobs, with one request for each 1,000.
   * @param {CallOptions} [options]
   */
  async stats(options) {
    return await this.#store.stats(checkOptions("Queue.stats", options));
  }

  /**
   * The jobs that were set aside and whose id has this prefix.
   * @param {CallOptions} [options] @returns {AsyncGenerator<FailedJob, void>}
   */
  failed(prefix = "", options) {
    check("prefix", prefix, STRING);
    return this.#failed(prefix, checkOptions("Queue.failed", options));
  }

  /** @param {string} prefix @param {CallOptions} options */
  async *#failed(prefix, options) {
    for await (const entry of this.#client.list(this.#layout.failed + prefix, options)) {
      const id = entry.key.slice(this.#layout.failed.length);
      const record = await this.#client.get(this.#layout.jobs + id, options);
      if (record) yield new FailedJob(this.#store, id, entry, record);
    }
  }

  /**
   * Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs lose their
   * leases, and it waits for their handlers to end. Throws Conflict if one still runs after `wait`, 60 by default.
   * @param {string} prefix @param {CallOptions & { wait?: number }} [options]
   */
  async remove(prefix, options) {
    check("prefix", prefix, STRING);
    const { wait, ...terms } = checkOptions("Queue.remove", options);
    if (!prefix) throw new RangeError("prefix must not be empty");
    return await this.#store.remove(prefix, Number(wait ?? 60), terms);
  }
}

takeNoOptions(FailedJob, ["retry", "delete"], { isWrite: true, neverCreates: true });
