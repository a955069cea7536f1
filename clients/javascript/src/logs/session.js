// Session logs: the messages of a conversation, or steps that tell what code ran, from which heap to which.

import { Conflict, NotFound } from "../base/errors.js";
import { parse } from "../base/json.js";
import {
  check,
  guardOf,
  INDEX,
  MESSAGE,
  NEW_ENTRIES,
  NEW_ENTRIES_OR_MESSAGES,
  REASON,
  rejectOptions,
  TEXT,
} from "../core/arguments.js";
import { checkOptions, takeNoOptions } from "../core/options.js";
import { ifRevision, segment } from "../core/wire.js";
import { Deduplicator, isMismatch, readTail, retryOnMismatch } from "./conversation.js";
import { encodeAll, entryOf, writeBody, writtenOf } from "./entries.js";
import { Follower } from "./follower.js";
import { historiesOf } from "./history.js";
import { writeAnySize } from "./staging.js";
import { infoOf } from "./summary.js";
import { runWriter } from "./writer.js";

/** @typedef {import("./entries.js").Changes} Changes */
/** @typedef {import("./entries.js").Entry} Entry */
/** @typedef {import("./entries.js").NewEntry} NewEntry */
/** @typedef {import("./summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../core/transport.js").Guard} Guard */
/** @typedef {import("../core/transport.js").RetriedOptions} RetriedOptions */
/** @typedef {import("../core/transport.js").WriteOptions} WriteOptions */
/** @typedef {import("../base/json.js").Integer} Integer */
/**
 * @typedef {WriteOptions & { inputHeap?: string | null, outputFs?: string, meta?: Record<string, unknown>,
 *   tags?: Record<string, string>, expectedHead?: string | null, expectedIndex?: number }} StepOptions
 */
/** @typedef {WriteOptions & Guard & Changes & { id?: string, ifExists?: boolean, close?: boolean }} MessageOptions */
/**
 * @typedef {import("./conversation.js").Head & { entries: Entry[], storeRevision: Integer | null }} Transcript A feed
 *   from `storeRevision` plus one has every later change.
 */

const ROLES = ["assistant", "developer", "system", "tool", "user"];

/** The log of one session. */
export class Session {
  #transport;
  #Replies;
  /** @type {Deduplicator} */
  #deduplicator;

  /**
   * @param {import("../core/transport.js").Transport} transport @param {string} name
   * @param {typeof import("../replies/reply.js").Replies} Replies It is passed in, because replies are built on logs.
   */
  constructor(transport, name, Replies) {
    this.#transport = transport;
    this.#Replies = Replies;
    this.name = name;
    this.#deduplicator = new Deduplicator(
      name,
      (query, signal) => this.#page({ ...query, fields: "index,id" }, signal),
    );
  }

  /**
   * Appends a message if the first argument is an object, or a step if it is a string. Returns the index.
   * For a step, `tags` are merged into those of the output heap. It throws Conflict unless the entry gets
   * `expectedIndex`, and `expectedHead` is the latest output heap; null: no entries.
   * @param {[code: string, outputHeap: string, options?: StepOptions]
   *   | [message: object, options?: MessageOptions]} given
   * @returns {Promise<number>}
   */
  async append(...given) {
    const [first, second, options = {}] = /** @type {any[]} */ (given);
    if (MESSAGE[1](first) && !TEXT[1](second)) {
      return await this.appendMessage(first, second);
    }
    if (Array.isArray(first)) throw new TypeError("append takes one message: give several to write({ append })");
    return await this.#appendStep(first, second, options);
  }

  /**
   * Appends any JSON value as one message, and returns its index. With `ifExists`, a log that was deleted or has expired
   * throws Conflict instead of being created again.
   * @param {unknown} message @param {MessageOptions} [options] @returns {Promise<number>}
   */
  async appendMessage(message, options) {
    const { id, ...changes } = checkOptions("Session.appendMessage", options);
    check("message", message, ["a JSON value", (value) => value !== undefined]);
    return (await this.write({ ...changes, append: [{ id, data: message }] })).nextIndex - 1;
  }

  /** @param {string} code @param {string} outputHeap @param {StepOptions} options */
  async #appendStep(code, outputHeap, options) {
    check("code", code, TEXT);
    check("outputHeap", outputHeap, TEXT);
    checkOptions("Session.append", options);
    if (ROLES.includes(code)) {
      throw new TypeError(
        `append("${code}", …) would store a step: for a message, use appendMessage({ role, content })`,
      );
    }
    const { inputHeap, outputFs, meta, tags, expectedHead, expectedIndex } = options;
    const entry = { code, output_heap: outputHeap, input_heap: inputHeap, output_fs: outputFs, meta, tags };
    const json = { ...entry, expected_head: expectedHead, expected_index: expectedIndex };
    const request = { ...this.#request("append to", "POST", ["index", "revision"], "/entries"), json };
    return (await this.#transport.write(request, options)).json.index;
  }

  /**
   * Atomically drops the entries from index `truncate` on, appends messages, changes the state and the TTL, and writes
   * keys. Creates the log if it is absent. A `ttl` of null removes it. An object without `data` in `append` is the
   * message itself. `ifExists` is short for `ifRevision: "*"`. `close` closes the log after the appends.
   * @param {WriteOptions & Guard & Changes & { append?: (NewEntry | object)[], ifExists?: boolean,
   *   close?: boolean }} options
   */
  async write(options = {}) {
    options = checkOptions("Session.write", options);
    const more = { close: options.close || undefined };
    return await this._writeEncoded(
      encodeAll(options.append ?? []),
      { ...options, ifRevision: guardOf(options) },
      more,
    );
  }

  /**
   * Atomically replaces the entries from index `start` on, by default all, with any number of messages. Keeps the state
   * and the TTL, and takes the entries and conditions of `write`.
   * @param {(NewEntry | object)[]} entries
   * @param {RetriedOptions & Guard & { start?: number, ifExists?: boolean }} options
   */
  async replace(entries, options = {}) {
    check("entries", entries, NEW_ENTRIES_OR_MESSAGES);
    rejectOptions(options, "use write", "truncate", "append", "set", "unset", "ttl", "keys", "idempotencyKey");
    options = checkOptions("Session.replace", options);
    const { start = 0, lease, signal } = options;
    const changes = { truncate: Number(start), ifRevision: guardOf(options), lease, signal };
    return await this.#writeAnySize(encodeAll(entries), changes);
  }

  /**
   * Appends the entries whose `id` the log does not have, and those without an `id`, atomically. An absent log is
   * created if `ifExists` is false, and throws NotFound if it is true. By default it throws if this object has read the
   * log or called `appendNew` on it before.
   * @param {NewEntry[]} entries
   * @param {RetriedOptions & Omit<Changes, "truncate"> & { update?: import("./conversation.js").Update,
   *   ifExists?: boolean }} options
   */
  async appendNew(entries, options = {}) {
    check("entries", entries, NEW_ENTRIES);
    rejectOptions(options, "use write, or rely on the ids", "ifRevision", "truncate", "idempotencyKey");
    options = checkOptions("Session.appendNew", options);
    if (options.update) rejectOptions(options, "return it from update", "set", "unset");
    const { set, unset, update = () => ({ set, unset }), ifExists, signal } = options;
    const write = this.#writeAnySize.bind(this);
    return await this.#deduplicator.append(
      entries,
      update,
      (fresh, more) => write(fresh, { ...options, ...more }),
      { ifExists, signal, checksAccess: Boolean(options.update) && this.#transport.hasTokenFunction },
    );
  }

  /**
   * The entries, oldest first, with the state and revision that belong to them. `last` limits it to the newest. An
   * absent log has no entries and revision 0, or is null if `emptyIfAbsent` is false.
   * @template {boolean} [Empty=true] @param {CallOptions & { last?: number, emptyIfAbsent?: Empty }} options
   * @returns {Promise<Transcript | ([Empty] extends [false] ? null : never)>}
   */
  async read(options = {}) {
    checkOptions("Session.read", options);
    const count = options.last ?? Infinity;
    const read = () => readTail(this.name, (query) => this.#page(query, options.signal), () => count, count);
    const { head, entries, storeRevision } = await retryOnMismatch(read, options.signal);
    if (entries.length < count) this.#deduplicator.remember(head, entries);
    const isAbsent = head.revision === 0 && head.nextIndex === 0;
    if (isAbsent && options.emptyIfAbsent === false) return /** @type {never} */ (null);
    return { ...head, entries: entries.map(entryOf), storeRevision };
  }

  /** For adapters: like `read`, but the client caches the entries. */
  async _load() {
    const load = () => historiesOf(this.#transport).load(this.name, (query) => this.#page(query));
    const { head, entries } = await retryOnMismatch(load);
    this.#deduplicator.remember(head, entries);
    return { ...head, entries: entries.map(entryOf) };
  }

  /**
   * Returns the reply with this id in this conversation, without a request.
   * @param {string} id @returns {import("../replies/reply.js").Reply}
   */
  reply(id) {
    return new this.#Replies(this.#transport, this, this.name).reply(id);
  }

  /**
   * Returns the reply in progress, for a page that was reloaded, or null. One that has ended is stored first.
   * @returns {Promise<import("../replies/reply.js").Reply | null>}
   */
  currentReply() {
    return new this.#Replies(this.#transport, this, this.name).currentReply();
  }

  /**
   * Not part of the public API.
   * @param {string} name @returns {Session}
   */
  _sibling(name) {
    return new Session(this.#transport, name, this.#Replies);
  }

  /**
   * Not part of the public API. Does nothing at another revision. Returns the log as it is afterwards, and the token of
   * the lease with its name: null if that is not held, undefined if the node has not said.
   * @param {string} reason @param {Integer | "*"} revision
   */
  async _stopAt(reason, revision) {
    const request = this.#writeRequest([], { ifRevision: revision }, { close: { reason, stopped: true } });
    const answer = await this.#transport.write({ ...request, query: { info: true } }).catch((error) => {
      if (!isMismatch(error)) throw error;
    });
    return { info: await this.#infoIn(answer?.json), leaseToken: answer?.json.lease_token };
  }

  /**
   * Not part of the public API. Throws what the write would, and changes nothing. Returns the log as it is, and the
   * cluster's --max-session-size.
   * @param {import("./entries.js").EncodedEntry[]} entries @param {CallOptions & Changes} changes
   * @returns {Promise<{ info: SessionInfo | null, limit: number | null }>}
   */
  async _dryRun(entries, changes) {
    const request = {
      ...this.#writeRequest(entries, changes),
      query: { dry_run: true, info: true },
      expects: ["dry_run"],
    };
    const { json } = await this.#transport.call(request, { signal: changes.signal });
    return { info: await this.#infoIn(json), limit: json.limit };
  }

  /** @param {any} response To a write with `info`, which a node omits if it could not read the log. */
  async #infoIn(response) {
    return response?.info === undefined ? await this.info() : response.info && infoOf(response.info);
  }

  /**
   * The stored entries, and then new ones as they are written. A loop ends only when the log is complete. Otherwise it
   * throws Stopped or WriterLost after the last entry, or LogReset, LogTrimmed or NotFound.
   * @param {import("./follower.js").FollowOptions} options
   */
  follow(options = {}) {
    return new Follower(this.#transport, this.name, options);
  }

  /**
   * Runs `body` as the log's only writer, under a lease with the log's name, and returns its result. The log is closed
   * when `body` returns. If it throws, the log stays open and followers get WriterLost.
   * @template T @param {(writer: import("./writer.js").Writer) => T | Promise<T>} body
   * @param {import("./writer.js").WriterOptions} options @returns {Promise<T>}
   */
  writer(body, options = {}) {
    return runWriter(this.#transport, this, body, options);
  }

  /**
   * Closes the log as incomplete: its writer and followers get Stopped. A closed log stays as it is. Returns false if
   * there is no log.
   * @param {string | null} [reason] @param {WriteOptions} options
   */
  async stop(reason, options = {}) {
    check("reason", reason, REASON);
    checkOptions("Session.stop", options);
    return await this.#writeIfExists(options, { close: { reason: reason ?? undefined, stopped: true } });
  }

  /**
   * Closes the log as complete, or stops it if it has a writer. Returns false if there is no log.
   * @param {string | null} [reason] @param {WriteOptions} options
   */
  async close(reason, options = {}) {
    check("reason", reason, REASON);
    checkOptions("Session.close", options);
    return await this.#writeIfExists(options, { close: { reason: reason ?? undefined } });
  }

  /**
   * Removes and returns the newest entry, or null. Concurrent calls get different entries.
   * @param {RetriedOptions & Guard} options
   */
  async pop(options = {}) {
    rejectOptions(options, "pass ifRevision to make your own retries safe", "idempotencyKey");
    const { lease, signal, ifRevision: given } = checkOptions("Session.pop", options);
    const isGuarded = given !== undefined && String(given) !== "*";
    const attempt = async () => {
      const { entries: [newest], revision } = await this.#page({ order: "desc", limit: 1 }, signal);
      const guard = isGuarded ? given : revision;
      if (newest || String(guard ?? 0) !== String(revision ?? 0)) {
        await this._writeEncoded([], { truncate: newest?.index, ifRevision: guard, lease, signal });
      }
      return newest ? entryOf(newest) : null;
    };
    return await (isGuarded ? attempt() : retryOnMismatch(attempt, signal));
  }

  /**
   * Restarts the TTL and keeps the revision. Returns false if there is no log.
   * @param {WriteOptions} options
   */
  async renew(options = {}) {
    checkOptions("Session.renew", options);
    return await this.#writeIfExists(options);
  }

  /** @param {WriteOptions} options @param {object} [members] */
  async #writeIfExists(options, members) {
    const { lease, idempotencyKey, signal } = options;
    try {
      await this._writeEncoded([], { ifRevision: "*", lease, idempotencyKey, signal }, members);
      return true;
    } catch (error) {
      if (isMismatch(error)) return false;
      throw error;
    }
  }

  /** @param {CallOptions & { startAfter?: number, newestFirst?: boolean, contains?: string }} options */
  entries(options = {}) {
    checkOptions("Session.entries", options);
    const { startAfter, newestFirst, contains, signal } = options;
    const query = { start_after: startAfter, order: newestFirst ? "desc" : undefined, contains };
    const request = { ...this.#request("read", "GET", ["entries", "next"], "/entries"), query };
    return this.#transport.items(request, (page) => Array.from(page.entries, entryOf), { signal });
  }

  /**
   * Returns the newest entry, or null if there are no entries.
   * @param {CallOptions} [options]
   */
  async latest(options) {
    checkOptions("Session.latest", options);
    const answer = await this.#find(["index", "output_heap"], "/entries/latest", options);
    return answer && entryOf(answer.json);
  }

  /**
   * Returns the log's metadata and state, or null if the log does not exist.
   * @param {CallOptions} [options]
   */
  async info(options) {
    checkOptions("Session.info", options);
    const answer = await this.#find(["first_index", "next_index"], "", options);
    return answer && infoOf(answer.json);
  }

  /**
   * Copies the log, up to the entry `through`.
   * @param {string} to @param {WriteOptions & { through?: number }} options
   */
  async fork(to, options = {}) {
    check("the name of the fork", to, TEXT);
    checkOptions("Session.fork", options);
    const request = { ...this.#request("fork", "POST", ["outcome"], "/fork"), json: { to, through: options.through } };
    const { outcome } = (await this.#transport.write(request, options)).json;
    if (outcome === "forked") return this._sibling(to);
    if (outcome === "target_exists") {
      throw new Conflict(`${request.subject}: ${to} already exists. Choose another name.`);
    }
    throw new NotFound(`${request.subject}: it has no entry ${options.through ?? "at all"}. Check name and index.`);
  }

  /**
   * Removes the entries with an index below `before`, and returns their number.
   * @param {number} before @param {WriteOptions} [options] @returns {Promise<number>}
   */
  async trim(before, options) {
    check("before", before, INDEX);
    checkOptions("Session.trim", options);
    const request = { ...this.#request("trim", "DELETE", ["removed", "revision"], "/entries"), query: { before } };
    return (await this.#transport.write(request, options)).json.removed;
  }

  /**
   * Deletes the log with its replies, and returns whether it existed.
   * @param {WriteOptions & Guard} [options]
   */
  async delete(options) {
    return await this._delete(checkOptions("Session.delete", options), true);
  }

  /**
   * Not part of the public API.
   * @param {WriteOptions & Guard} options @param {boolean} [attached] True for an application's own deletion.
   */
  async _delete(options, attached = false) {
    const request = { ...this.#request("delete", "DELETE", ["deleted", "revision"]), query: { attached } };
    const { json } = await this.#transport.write({ ...request, headers: ifRevision(options.ifRevision) }, options);
    this.#deduplicator.forget();
    return Boolean(json.deleted);
  }

  /** @param {import("./entries.js").EncodedEntry[]} entries @param {WriteOptions & Guard & Changes} options */
  #writeAnySize(entries, options) {
    return writeAnySize(
      this.#transport,
      this,
      entries,
      options,
      (inline, more) => this._writeEncoded(inline, options, more),
    );
  }

  /**
   * Not part of the public API.
   * @param {import("./entries.js").EncodedEntry[]} entries @param {WriteOptions & Guard & Changes} options
   * @param {object} [more] Further members of the body.
   */
  async _writeEncoded(entries, options, more) {
    return writtenOf((await this.#transport.write(this.#writeRequest(entries, options, more), options)).json);
  }

  /** @param {import("./entries.js").EncodedEntry[]} entries @param {Guard & Changes} changes @param {object} [more] */
  #writeRequest(entries, changes, more) {
    const headers = { ...ifRevision(changes.ifRevision), "Content-Type": "application/json" };
    const body = writeBody(entries, changes, more);
    return { ...this.#request("write to", "POST", ["next_index", "revision", "epoch"]), headers, body };
  }

  /** @param {Record<string, unknown>} query @param {AbortSignal} [signal] */
  async #page(query, signal) {
    const request = this.#request("read", "GET", ["entries", "next", "revision", "epoch"], "/entries");
    const { json, headers } = await this.#transport.call({ ...request, query }, { signal });
    const firstIndex = parse(headers.get("Raftd-First-Index") ?? "null");
    return { ...json, firstIndex, storeRevision: parse(headers.get("Raftd-Revision") ?? "null") };
  }

  /** @param {string[]} expects @param {string} rest @param {CallOptions} [options] */
  #find(expects, rest, options) {
    const request = this.#request("read", "GET", expects, rest);
    return this.#transport.find({ ...request, about: { kind: "session", name: this.name } }, options);
  }

  /** @param {string} verb @param {string} method @param {string[]} expects */
  #request(verb, method, expects, rest = "") {
    const path = `/v1/sessions/${segment(this.name)}${rest}`;
    return { subject: `${verb} session ${this.name}`, method, path, expects };
  }
}

takeNoOptions(Session, ["reply", "currentReply"]);
