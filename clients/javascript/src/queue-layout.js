// How a queue is stored, as docs/reference/jobs.md specifies it. The Python client uses the same keys.

import { check, isObject } from "./arguments.js";
import { encode, isWellFormed, parse, stringify } from "./json.js";

/** @typedef {import("./wire.js").Integer} Integer */
/**
 * @typedef {object} Progress The value of a job's ready, delayed, running or failed key.
 * @property {number} failures
 * @property {number} deaths
 * @property {Integer} token Of the last lease under which the job ran.
 * @property {string} lease
 * @property {string} worker
 * @property {boolean} alone
 * @property {number} time When a running job was due, or a failed one was set aside.
 * @property {string} reason
 */
/**
 * @typedef {{ due: number, key: string, id: string, revision: Integer, progress: Progress }} JobEntry
 *   The key that gives a job its state.
 */
/** @typedef {{ conversation: string, id: string, framework: boolean }} ReplyLink The reply that a job writes. */

const MAX_NAME_BYTES = 200;
const MAX_ID_BYTES = 512;
const MAX_RECORD_BYTES = 1 << 20;
/** Keeps a due time within 16 digits. */
const MAX_DELAY_SECONDS = 1e9;
/** Of a worker, or of its lease after the queue's prefix. */
const OWN_NAME = /^[\w/-]{1,64}$/;
/** @type {import("./arguments.js").Type} */
export const STRING = ["a string", (value) => typeof value === "string"];
/** @type {Progress} */
const NO_PROGRESS = { failures: 0, deaths: 0, token: 0, lease: "", worker: "", alone: false, time: 0, reason: "" };

const byteLength = (/** @type {string} */ text) => new TextEncoder().encode(text).length;
let lastTime = 0;

/** Microseconds since 1970. Calls within one millisecond get increasing times. */
export function wallTime(delay = 0) {
  const now = Date.now() * 1000;
  lastTime = lastTime >= now && lastTime < now + 999 ? lastTime + 1 : now;
  return lastTime + Math.round(delay * 1e6);
}

/** The key prefixes of one queue. Workers watch `live`, which has no job's data. */
export class Layout {
  /** @param {string} name */
  constructor(name) {
    check("name", name, STRING);
    if (!name || byteLength(name) > MAX_NAME_BYTES || name.includes("/") || !isWellFormed(name)) {
      throw new RangeError(`the name of a queue must have 1 to ${MAX_NAME_BYTES} bytes, and no slash`);
    }
    this.name = name;
    this.root = `queues/${name}/`;
    this.jobs = `${this.root}jobs/`;
    this.failed = `${this.root}failed/`;
    this.live = `${this.root}live/`;
    this.ready = `${this.live}ready/`;
    this.delayed = `${this.live}delayed/`;
    this.running = `${this.live}running/`;
    this.workers = `${this.live}workers/`;
    this.slots = `${this.live}slots/`;
  }

  /** @param {string} id @param {number} due @param {boolean} isDelayed */
  waitingKey(id, due, isDelayed) {
    return `${isDelayed ? this.delayed : this.ready}${String(due).padStart(16, "0")}/${id}`;
  }

  /**
   * Drops names that no worker has written, since a request with them could never succeed.
   * @param {{ key: string, text: string, revision: Integer }} stored @returns {JobEntry}
   */
  runningEntry({ key, text, revision }) {
    const progress = decodeProgress(text);
    const { token, lease, worker } = progress;
    if (!(token && lease.startsWith(this.root) && OWN_NAME.test(lease.slice(this.root.length)))) progress.lease = "";
    if (!OWN_NAME.test(worker)) progress.worker = "";
    return { due: progress.time, key, id: key.slice(this.running.length), revision, progress };
  }
}

/**
 * The due time and the id in the key of a waiting job.
 * @param {string} name The key without its prefix.
 */
export function positionOf(name) {
  const match = /^(\d{16})\/(.*)$/s.exec(name);
  return match ? { due: Number(match[1]), id: match[2] } : { due: 0, id: name };
}

/** @param {Partial<Progress>} progress */
export function encodeProgress(progress) {
  return stringify(Object.fromEntries(Object.entries(progress).filter(([_, value]) => value)));
}

/**
 * Invalid members get their defaults, so that a damaged key loses only its counts.
 * @param {string} text @returns {Progress}
 */
export function decodeProgress(text) {
  const members = objectOf(text);
  const isValid = (/** @type {any} */ value, /** @type {unknown} */ absent) =>
    typeof absent === "number" ? Number.isSafeInteger(value) && value >= 0 : typeof value === typeof absent;
  const pairs = Object.entries(NO_PROGRESS).map(([name, absent]) => {
    return [name, isValid(members[name], absent) ? members[name] : absent];
  });
  return Object.fromEntries(pairs);
}

/**
 * Empty unless the text is a JSON object.
 * @param {string} text @returns {Record<string, any>}
 */
export function objectOf(text) {
  try {
    const document = parse(text);
    return isObject(document) ? document : {};
  } catch {
    return {};
  }
}

/**
 * The members of a job's record. Empty if it cannot be decoded.
 * @param {{ value: Uint8Array }} record
 */
export function membersOf({ value }) {
  try {
    return objectOf(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(value));
  } catch {
    return {};
  }
}

/** @param {Record<string, any>} members @returns {ReplyLink | null} */
export function replyOf({ reply }) {
  const hasNames = [reply?.conversation, reply?.id].every((name) => typeof name === "string" && name !== "");
  return hasNames && typeof reply.framework === "boolean" ? reply : null;
}

/** What `Queue.job` returns. Pass it as the option `job` of a reply's `start`. */
export class NewJob {
  #data;
  #delay;

  /** @param {Layout} layout @param {unknown} data @param {{ id?: string, delay?: number }} options */
  constructor(layout, data, { id, delay = 0 }) {
    if (id !== undefined && (!id || byteLength(id) > MAX_ID_BYTES || !isWellFormed(id))) {
      throw new RangeError(`the id of a job must have 1 to ${MAX_ID_BYTES} bytes of well-formed Unicode`);
    }
    if (!(delay >= 0 && delay <= MAX_DELAY_SECONDS)) {
      throw new RangeError(`delay must be 0 to ${MAX_DELAY_SECONDS} seconds, not ${delay}`);
    }
    this.#data = encode(data).text;
    if (!("data" in objectOf(`{"data":${this.#data}}`))) {
      throw new RangeError("the data of a job must be JSON, which has no NaN or Infinity");
    }
    if (byteLength(this.#data) > MAX_RECORD_BYTES) {
      throw new RangeError(
        `the data of a job exceeds ${MAX_RECORD_BYTES} bytes. Store it in a heap, and pass its name.`,
      );
    }
    this.#delay = delay;
    /** Not part of the public API. */
    this._layout = layout;
    /** Not part of the public API. */
    this._id = id;
  }

  /**
   * Not part of the public API.
   * @param {string} id @param {ReplyLink} [reply] @returns {({ put: string, value: string } | { delete: string })[]}
   */
  _writes(id, reply) {
    const layout = this._layout;
    const link = reply ? `,"reply":${stringify(reply)}` : "";
    return [
      { put: layout.jobs + id, value: `{"data":${this.#data}${link}}` },
      { put: layout.waitingKey(id, wallTime(this.#delay), this.#delay > 0), value: "{}" },
      { delete: layout.failed + id },
    ];
  }
}
