// The reads and writes of a job queue. A write is conditional on the keys that it replaces, so a retry is safe.

import { Conflict, LeaseLost, RaftdError } from "./errors.js";
import { stringify } from "./json.js";
import { Board, PAGE_KEYS } from "./queue-board.js";
import { encodeProgress, membersOf, positionOf, replyOf, wallTime } from "./queue-layout.js";
import { handedBack } from "./queue-outcomes.js";
import { MAX_OPERATIONS } from "./queue-scheduler.js";
import { pointerLogOf, ReplyLog } from "./reply-log.js";
import { Session } from "./session.js";
import { Deadline, sleep } from "./time.js";
import { copyOf, keyOf, keyValueOf, operationOf, segment } from "./wire.js";

/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./queue-outcomes.js").JobOutcome} JobOutcome */
/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/** @typedef {{ key: string, exists: boolean } | { key: string, revision: Integer }} Test */
/** @typedef {{ put: string, value: string } | { delete: string } | { get: string }} Step */
/** @typedef {import("./transport.js").CallOptions} CallOptions */
/**
 * @typedef {object} QueueStats The jobs and workers of a queue. The counts are not a snapshot.
 * @property {number} waiting Due, and not yet started.
 * @property {number} delayed Not yet due, because of their `delay` or a backoff.
 * @property {number} running
 * @property {number} failed
 * @property {number} workers
 * @property {number | null} oldestAge Seconds since the oldest waiting job was due. Null if no job waits.
 */

const LIST_KEYS = 1000;
const POLL_SECONDS = 0.1;

/** @param {{ key: string, revision: Integer }} stored @returns {Test} */
const unchanged = ({ key, revision }) => ({ key, revision });

export class JobStore {
  #transport;
  #client;
  #layout;

  /**
   * @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client
   * @param {import("./queue-layout.js").Layout} layout
   */
  constructor(transport, client, layout) {
    this.#transport = transport;
    this.#client = client;
    this.#layout = layout;
  }

  /** @param {import("./queue-layout.js").NewJob} job @param {string} id @param {import("./transport.js").WriteOptions} options */
  async add(job, id, options) {
    const failed = this.#layout.failed + id;
    /** @type {Test} */
    const isNew = { key: this.#layout.jobs + id, exists: false };
    const terms = { ...options, otherwise: [{ get: failed }] };
    for (let test = /** @type {Test} */ (isNew);;) {
      const { succeeded, results: [found] } = await this.#client.transaction([test], job._writes(id), terms);
      if (succeeded || (!found && test === isNew)) return succeeded;
      test = found ? unchanged(/** @type {KeyValue} */ (found)) : isNew;
    }
  }

  /**
   * Retries or deletes a failed job, if its failed key is unchanged.
   * @param {string} id @param {KeyValue} failed @param {Integer} token @param {boolean} retries
   */
  async resolve(id, failed, token, retries) {
    const record = this.#layout.jobs + id;
    const waiting = { put: this.#layout.waitingKey(id, wallTime(), false), value: encodeProgress({ token }) };
    const tests = [unchanged(failed), ...retries ? [{ key: record, exists: true }] : []];
    const steps = [{ delete: failed.key }, retries ? waiting : { delete: record }];
    return (await this.#client.transaction(tests, steps)).succeeded;
  }

  /** @param {CallOptions} options @returns {Promise<QueueStats>} */
  async stats(options) {
    const now = wallTime();
    const counts = { waiting: 0, delayed: 0, running: 0, failed: 0, workers: 0 };
    let oldest = Infinity;
    for (const state of /** @type {const} */ (["ready", "delayed", "running", "failed", "workers"])) {
      const prefix = this.#layout[state];
      for await (const key of this.#keys(prefix, options)) {
        const { due } = positionOf(key.slice(prefix.length));
        const kind = state === "ready" || (state === "delayed" && due <= now) ? "waiting" : state;
        counts[kind]++;
        if (kind === "waiting") oldest = Math.min(oldest, due);
      }
    }
    return { ...counts, oldestAge: oldest === Infinity ? null : Math.max(0, (now - oldest) / 1e6) };
  }

  /**
   * The records go first: a job without one cannot start, be requeued or be set aside.
   * @param {string} prefix @param {number} wait @param {CallOptions} options
   */
  async remove(prefix, wait, options) {
    const { jobs, failed, ready, delayed } = this.#layout;
    const count = await this.#client.deletePrefix(jobs + prefix, options);
    const doomed = new Set();
    const flush = async () => {
      if (doomed.size > 0) await this.#client.transaction([], Array.from(doomed, (key) => ({ delete: key })), options);
      doomed.clear();
    };
    for (const state of [failed, ready, delayed]) {
      for await (const key of this.#keys(state === failed ? state + prefix : state, options)) {
        const name = key.slice(state.length);
        const id = state === failed ? name : positionOf(name).id;
        // The job may have been added after the first step.
        if (id.startsWith(prefix)) doomed.add(jobs + id).add(key);
        if (doomed.size >= MAX_OPERATIONS - 1) await flush();
      }
      await flush();
    }
    await this.#endHandlers(prefix, new Deadline(wait), options);
    return count;
  }

  /**
   * A worker deletes the running key when its handler has ended.
   * @param {string} prefix @param {Deadline} deadline @param {CallOptions} options
   */
  async #endHandlers(prefix, deadline, options) {
    const fenced = new Set();
    for (let entries; (entries = await this.running(prefix, options)).length > 0; await sleep(POLL_SECONDS)) {
      let hasLiveWorker = false;
      for (const entry of entries) {
        const version = `${entry.revision} ${entry.key}`;
        const worker = this.#layout.workers + entry.progress.worker;
        if (!fenced.has(version)) {
          await this.#ending(entry, [unchanged(entry)], [{ delete: this.#layout.jobs + entry.id }]);
        }
        fenced.add(version);
        if (await this.#client.get(worker, options)) hasLiveWorker = true;
        else {await this.#client.transaction([unchanged(entry), { key: worker, exists: false }], [{
            delete: entry.key,
          }]);}
      }
      if (hasLiveWorker && deadline.left === 0) {
        const problem = `they are removed, but the handler of ${entries[0].id} is still running`;
        throw new Conflict(
          `remove jobs ${prefix}* of queue ${this.#layout.name}: ${problem}. Call it again, or stop its worker.`,
        );
      }
    }
  }

  /** @param {CallOptions} options */
  async running(prefix = "", options = {}) {
    const entries = [];
    for await (
      const each of this.#client.list(this.#layout.running + prefix, { ...options, limitPerPage: LIST_KEYS })
    ) {
      entries.push(this.#layout.runningEntry(each));
    }
    return entries;
  }

  /**
   * Without the waiting jobs. Its keys may be newer than its revision: the watch from there corrects that.
   * @param {CallOptions} options
   */
  async readBoard(options) {
    const { running, slots, workers } = this.#layout;
    const board = new Board(this.#layout);
    board.revision = (await this.#transport.call(listing(workers, { limit: 1 }), options)).json.revision;
    for (const prefix of [running, slots, workers]) {
      for await (const each of this.#client.list(prefix, { ...options, limitPerPage: LIST_KEYS })) board.apply(each);
    }
    return board;
  }

  /** @param {Board["ready"]} window @param {CallOptions} options */
  async extend(window, options) {
    const { prefix, end } = window;
    const request = listing(prefix, { limit: PAGE_KEYS, start_after: end === prefix ? undefined : end });
    const { json } = await this.#transport.call(request, options);
    window.extend(json.entries.map(keyValueOf), json.next !== null);
  }

  /**
   * Returns the running entry and the job's record, which is null if the waiting key was obsolete.
   * @param {import("./queue-scheduler.js").Run} run @param {import("./lease.js").Lease} lease
   */
  async claim({ slot, entry }, lease) {
    const { jobs, failed, running, workers } = this.#layout;
    const holder = { token: lease.token, lease: lease.name, worker: slot.worker };
    const progress = { ...entry.progress, ...holder, alone: false, time: entry.due, reason: "" };
    const key = running + entry.id;
    const tests = [unchanged(slot), unchanged(entry), { key: workers + slot.worker, exists: true }, {
      key,
      exists: false,
    }];
    const reads = [{ get: jobs + entry.id }, { get: failed + entry.id }];
    const writes = [{ delete: slot.key }, { delete: entry.key }, { put: key, value: encodeProgress(progress) }];
    const { succeeded, revision, results } = await this.#unkeyed(tests, [...reads, ...writes]);
    if (!succeeded) return null;
    const record = results[0].get && !results[1].get ? keyValueOf({ ...results[0].get, key: jobs + entry.id }) : null;
    return { entry: /** @type {JobEntry} */ ({ ...entry, key, revision, progress }), record };
  }

  /** @param {JobEntry} entry @returns {Promise<JobEntry | null>} */
  async markAlone(entry) {
    const progress = { ...entry.progress, alone: true };
    const write = { put: entry.key, value: encodeProgress(progress) };
    const { succeeded, revision } = await this.#client.transaction([unchanged(entry)], [write]);
    return succeeded ? { ...entry, revision, progress } : null;
  }

  /**
   * The usual case of `settle`, which also frees the slot. Returns the revision, or 0 if it was not that case.
   * @param {JobEntry} entry @param {KeyValue} record @param {string | null} slot @param {boolean} endsLease
   * @returns {Promise<Integer>}
   */
  async complete(entry, record, slot, endsLease) {
    const writes = [{ delete: entry.key }, { delete: record.key }, ...slot ? [{ put: slot, value: "{}" }] : []];
    const headers = endsLease ? endLease(entry) : {};
    const { succeeded, revision } = await this.#unkeyed([unchanged(entry), unchanged(record)], writes, headers);
    return succeeded ? revision : 0;
  }

  /**
   * Stores the outcome and ends the job's lease, unless the running key has changed. A job whose record was removed is
   * dropped, and one whose record was replaced waits again.
   * @param {JobEntry} entry @param {KeyValue | null} record @param {JobOutcome} outcome @param {Test[]} tests
   */
  async settle(entry, record, outcome, tests = []) {
    const exists = { key: this.#layout.jobs + entry.id, exists: true };
    /** @type {[Test, JobOutcome][]} */
    let alternatives = [];
    if (outcome.kind === "requeue") alternatives = [[exists, outcome]];
    else if (record) alternatives = [[unchanged(record), outcome], [exists, handedBack(entry.progress)]];
    for (const [test, applied] of [...alternatives, []]) {
      const writes = [{ delete: entry.key }, ...applied ? [this.#writeOf(entry, applied)] : []];
      const { succeeded, results } = await this.#ending(
        entry,
        [unchanged(entry), ...tests, ...test ? [test] : []],
        writes,
      );
      if (succeeded && record && applied?.kind === "set aside") await this.#failReply(record, applied.publicReason);
      if (succeeded || results[0].get?.revision !== entry.revision) return;
    }
  }

  /** @param {JobEntry} entry @param {JobOutcome} outcome @returns {Step} */
  #writeOf({ id, due, progress: { token } }, outcome) {
    if (outcome.kind === "complete") return { delete: this.#layout.jobs + id };
    const progress = { failures: outcome.failures, deaths: outcome.deaths, token };
    if (outcome.kind === "set aside") {
      return {
        put: this.#layout.failed + id,
        value: encodeProgress({ ...progress, time: wallTime(), reason: outcome.reason }),
      };
    }
    const key = this.#layout.waitingKey(id, outcome.delay ? wallTime(outcome.delay) : due, outcome.delay > 0);
    return { put: key, value: encodeProgress(progress) };
  }

  /**
   * If this step is lost, the reply's readers fail it after its timeout.
   * @param {KeyValue} record @param {string} reason
   */
  async #failReply(record, reason) {
    const link = replyOf(membersOf(record));
    if (!link) return;
    try {
      const chat = new Session(this.#transport, link.framework ? pointerLogOf(link.conversation) : link.conversation);
      await new ReplyLog(this.#transport, chat, link.conversation, link.id).end("failed", reason);
    } catch (error) {
      // A damaged record may have a name that no URL can express.
      if (error instanceof RaftdError) throw error;
    }
  }

  /**
   * It reads first, since a failed transaction costs a log entry, and the board may lag.
   * @param {import("./queue-scheduler.js").Recovery | import("./queue-scheduler.js").Eviction} task
   */
  async cleanUp(task) {
    const subject = "cause" in task ? task.cause : task.entry;
    if ((await this.#client.get(subject.key))?.revision !== subject.revision) return;
    if ("cause" in task) {
      await this.#client.transaction([unchanged(task.cause)], task.keys.map((key) => ({ delete: key })));
      return;
    }
    const { entry, outcome } = task;
    if (task.isOrphan) {
      const isGone = { key: this.#layout.workers + entry.progress.worker, exists: false };
      await this.settle(entry, await this.#client.get(this.#layout.jobs + entry.id), outcome, [isGone]);
    } else {
      // No handler has had its lease, which may serve another job by now.
      await this.settle({ ...entry, progress: { ...entry.progress, lease: "" } }, null, outcome);
    }
  }

  /**
   * A transaction that ends the job's lease if it succeeds, and otherwise reads the running key.
   * @param {JobEntry} entry @param {Test[]} tests @param {Step[]} writes
   */
  async #ending(entry, tests, writes) {
    const request = this.#transaction(tests, writes, [{ get: entry.key }]);
    try {
      return (await this.#transport.write({ ...request, headers: endLease(entry) })).json;
    } catch (error) {
      if (!(error instanceof LeaseLost)) throw error;
      return (await this.#transport.write(request)).json;
    }
  }

  /**
   * Without an idempotency key, which would make the cluster keep a copy of the record.
   * @param {Test[]} tests @param {Step[]} steps @param {Record<string, string>} more
   */
  async #unkeyed(tests, steps, more = {}) {
    const { json, ...request } = this.#transaction(tests, steps, []);
    const headers = { ...more, "Content-Type": "application/json" };
    return (await this.#transport.call({ ...request, headers, body: copyOf(stringify(json)), isWrite: true })).json;
  }

  /** @param {Test[]} compare @param {Step[]} steps @param {Step[]} otherwise */
  #transaction(compare, steps, otherwise) {
    const json = { compare, then: steps.map(operationOf), else: otherwise.map(operationOf) };
    const expects = ["results", "succeeded", "revision"];
    return { subject: `transaction on queue ${this.#layout.name}`, method: "POST", path: "/v1/txn", json, expects };
  }

  /** @param {string} prefix @param {CallOptions} options @returns {AsyncGenerator<string, void>} */
  #keys(prefix, options) {
    const request = listing(prefix, { limit: LIST_KEYS, values: false });
    return this.#transport.items(request, (page) => page.entries.map(keyOf), options);
  }
}

/** @param {JobEntry} entry @returns {Record<string, string>} */
function endLease({ progress: { lease, token } }) {
  return lease ? { "End-Lease": `${segment(lease)};${token}` } : {};
}

/** @param {string} prefix @param {Record<string, unknown>} query */
function listing(prefix, query) {
  const expects = ["entries", "next", "revision"];
  return { subject: `list kv/${prefix}*`, path: "/v1/kv", query: { prefix, ...query }, expects };
}
