// The batching writer of a session log.

import { AbortError, LogClosed } from "../base/errors.js";
import { Deadline, onAbort, sleep } from "../base/time.js";
import { check, FUNCTION, INDEX, REASON } from "../core/arguments.js";
import { checkOptions, takeNoOptions } from "../core/options.js";
import { acquire } from "../leases/lease.js";
import { Binding } from "./binding.js";
import { encodeEntry } from "./entries.js";
import { isTooLarge } from "./staging.js";

/**
 * @typedef {object} WriterOptions
 * @property {number | null} [ttl] The log's TTL, or null for none. By default, a new log gets 3600, and an existing
 *   one keeps its own.
 * @property {number} [leaseTtl] Readers learn of the writer's death after about this time: 10 by default.
 * @property {boolean} [takeOver] Continues a log whose writer was lost.
 * @property {boolean} [ifExists] Throws NotFound, which is also a SessionChanged, instead of creating the log.
 * @property {number} [wait] Seconds to wait for another writer's lease.
 * @property {number} [interval] The time between batches that are neither full nor flushed: 0.05 by default.
 * @property {AbortSignal} [signal] Releases the lease, and leaves the log open.
 */

/** In UTF-16 code units. It includes the batch in flight, and so limits a batch too. */
const MAX_BACKLOG = 1 << 20;
const MAX_BATCH_ENTRIES = 1000;
/** A loop that awaits only `write` gives the event loop a turn this often, for batches and lease renewals. */
const YIELD_SECONDS = 0.05;

/** Appends messages in batches: in order, exactly once, one request at a time. After a failure every call throws it. */
export class Writer {
  #binding;
  #interval;
  #idleSeconds;
  #idleTimer = 0;
  #failure;
  /** @type {import("./entries.js").EncodedEntry[]} Accepted, and not yet acknowledged. */
  #backlog = [];
  #backlogSize = 0;
  /** The counts of all entries so far. */
  #accepted = 0;
  #stored = 0;
  #flushed = 0;
  #batchLimit = MAX_BATCH_ENTRIES;
  #nextBatch = new Deadline(0);
  #nextYield = new Deadline(YIELD_SECONDS);
  /** @type {AbortController | undefined} Ends the pause before a batch. */
  #pause;
  /** @type {Promise<void> | undefined} The batch, truncation or renewal in progress. It never rejects. */
  #step;
  /** @type {{ reason?: string } | undefined} */
  #closure;
  #isClosed = false;
  #isTruncating = false;
  #isRenewalDue = false;

  /**
   * @param {Binding} binding @param {number} interval @param {number} idleSeconds The longest time between two writes.
   * @param {AbortController} failure
   */
  constructor(binding, interval, idleSeconds, failure) {
    this.#binding = binding;
    this.#interval = Math.min(interval, idleSeconds);
    this.#idleSeconds = idleSeconds;
    this.#failure = failure;
    onAbort(failure.signal, () => this.#advance());
    /**
     * @type {import("../leases/lease.js").Lease} Pass it as `lease` to fence other writes. A Stop does not release it.
     */
    this.lease = binding.lease;
    /** The index that the next message gets. A successor starts with the number of its predecessors' messages. */
    this.nextIndex = binding.head.nextIndex;
    this.#advance();
  }

  /** Aborts with the error once the writer has failed, for example with Stopped. Pass it to the model's request. */
  get signal() {
    return this.#failure.signal;
  }

  /**
   * Queues any JSON value as one message. Waits only while the backlog exceeds 1 MiB.
   * @param {unknown} data
   */
  async write(data) {
    this.#checkWritable();
    await this._add(encodeEntry({ data }));
  }

  /**
   * Not part of the public API.
   * @param {import("./entries.js").EncodedEntry} entry
   */
  async _add(entry) {
    this.#checkWritable();
    this.#backlog.push(entry);
    this.#backlogSize += sizeOf(entry);
    this.#accepted++;
    this.nextIndex++;
    this.#advance();
    await this.#until(() => this.#backlogSize <= MAX_BACKLOG);
    if (this.#nextYield.left > 0) return;
    await sleep(0);
    this.#nextYield = new Deadline(YIELD_SECONDS);
  }

  /** Sends the backlog now, and waits until it is durable. */
  async flush() {
    const accepted = this.#flushed = this.#accepted;
    this.#advance();
    await this.#until(() => this.#stored >= accepted);
  }

  /**
   * Drops the entries from this index on. Followers get LogReset.
   * @param {number} index
   */
  async truncate(index = 0) {
    check("index", index, INDEX);
    this.#checkWritable();
    this.#isTruncating = true;
    this.#advance();
    await this.#until(() => !this.#step);
    this.#start(this.#binding.truncate(Number(index)));
    await this.#until(() => !this.#step);
    this.nextIndex = this.#binding.head.nextIndex;
    this.#isTruncating = false;
  }

  /**
   * Sends the backlog, marks the log as complete and releases the lease. Call it only to give a reason or to end early.
   * @param {string | null} [reason]
   */
  async close(reason) {
    check("reason", reason, REASON);
    if (!this.#closure) this.#checkWritable();
    this.#closure ??= { reason: reason ?? undefined };
    this.#advance();
    if (!this.#isClosed) await this.#until(() => this.#isClosed);
  }

  /**
   * Not part of the public API. Sets names in the log's state.
   * @param {Record<string, unknown>} state
   */
  async _set(state) {
    this.#checkWritable();
    // A step that ends may start the next batch.
    while (this.#step && !this.signal.aborted) await this.#step;
    this.signal.throwIfAborted();
    this.#start(this.#binding.set(state));
    await this.#step;
    this.signal.throwIfAborted();
  }

  /** Not part of the public API. */
  _renewNow() {
    this.#isRenewalDue = true;
    this.#advance();
  }

  /** Not part of the public API. */
  get _revision() {
    return this.#binding.head.revision;
  }

  #checkWritable() {
    const { subject } = this.#binding;
    this.signal.throwIfAborted();
    if (this.#closure) throw new LogClosed(`${subject}: this writer has closed it.`, { code: "log_closed" });
    if (this.#isTruncating) throw new TypeError(`${subject}: truncate has not finished. Is an \`await\` missing?`);
  }

  /** @param {() => boolean} isDone Must be true once there is nothing to send. */
  async #until(isDone) {
    while (!this.signal.aborted && !isDone()) await this.#step;
    this.signal.throwIfAborted();
  }

  get #isUrgent() {
    const isFull = this.#backlog.length >= this.#batchLimit || this.#backlogSize > MAX_BACKLOG;
    return isFull || this.#flushed > this.#stored || this.#isTruncating || this.#closure !== undefined;
  }

  #advance() {
    if (this.signal.aborted) clearTimeout(this.#idleTimer);
    if (this.signal.aborted || this.#isUrgent) this.#pause?.abort();
    if (this.#step || this.#isClosed || this.signal.aborted) return;
    if (this.#backlog.length > 0 || this.#closure) this.#start(this.#sendBatch());
    else if (this.#isRenewalDue) this.#start(this.#binding.renew());
    else this.#idleTimer ||= setTimeout(() => this.#start(this.#binding.renew()), this.#idleSeconds * 1000);
  }

  /** @param {Promise<void>} work */
  #start(work) {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = 0;
    this.#isRenewalDue = false;
    this.#step = work.catch((error) => this.#failure.abort(error)).then(() => {
      this.#step = undefined;
      this.#advance();
    });
  }

  async #sendBatch() {
    if (!this.#isUrgent && this.#nextBatch.left > 0) {
      this.#pause = new AbortController();
      await sleep(this.#nextBatch.left, this.#pause.signal);
    }
    this.#nextBatch = new Deadline(this.#interval);
    let size = 0;
    const batch = this.#backlog.slice(0, this.#batchLimit)
      .filter((entry, place) => (size += sizeOf(entry)) <= MAX_BACKLOG || place === 0);
    const closure = batch.length === this.#backlog.length && this.#closure;
    try {
      await (closure ? this.#binding.close(batch, closure.reason) : this.#binding.append(batch));
    } catch (error) {
      // The cluster's --max-append-size is unknown.
      if (!isTooLarge(error) || batch.length < 2) throw error;
      this.#batchLimit = Math.ceil(batch.length / 2);
      return;
    }
    for (const entry of this.#backlog.splice(0, batch.length)) this.#backlogSize -= sizeOf(entry);
    this.#stored += batch.length;
    this.#isClosed = Boolean(closure);
  }
}

takeNoOptions(Writer, ["write", "flush", "truncate", "close"], { isWrite: true, neverCreates: true });

/** @param {import("./entries.js").EncodedEntry} entry */
const sizeOf = ({ text }) => text.length + '{"data":},'.length;

/**
 * @template T @param {import("../core/transport.js").Transport} transport @param {import("./session.js").Session} log
 * @param {(writer: Writer) => T | Promise<T>} body @param {WriterOptions} options @returns {Promise<T>}
 */
export async function runWriter(transport, log, body, options) {
  check("the first argument of writer", body, FUNCTION);
  checkOptions("Session.writer", options);
  const { ttl, leaseTtl = 10, takeOver = false, ifExists = false, wait, interval = 0.05, signal } = options;
  const lease = await acquire(transport, log.name, { ttl: leaseTtl, wait, releaseOn: signal });
  const failure = new AbortController();
  const binding = new Binding(transport, log, lease, failure.signal);
  onAbort(lease.signal, () => {
    const details = { cause: signal?.reason, outcomeUnknown: true };
    failure.abort(signal?.aborted ? new AbortError(`${binding.subject}: aborted.`, details) : lease.signal.reason);
  });
  let writer;
  try {
    const logTtl = await binding.bind(ttl, takeOver, ifExists).catch((error) => failure.abort(error));
    failure.signal.throwIfAborted();
    writer = new Writer(binding, interval, Math.min(leaseTtl, Number(logTtl ?? Infinity)) / 3, failure);
    const result = await body(writer);
    await writer.close();
    return result;
  } catch (error) {
    // A successor continues after what the body has written. The body's error is the one to report.
    await writer?.flush().catch(() => {});
    failure.abort(error);
    throw error;
  } finally {
    await lease.release();
  }
}
