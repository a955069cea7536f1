// A SessionStore for the Claude Agent SDK. The SDK's types are declared here, so the package does not depend on it.

import { Conflict, LeaseLost, NotFound } from "./base/errors.js";
import { forwardAbort, sleep } from "./base/time.js";
import { check, TEXT } from "./core/arguments.js";
import { LOCK } from "./core/calls.js";
import { checkOptions, takeNoOptions } from "./core/options.js";
import { percentEncoded } from "./core/wire.js";
import { Renewals } from "./claude-agent/renewals.js";
import { ClaudeTranscript, summaryOf } from "./claude-agent/transcript.js";
import { sessionIdOf, UserData } from "./claude-agent/user.js";

export { UserData };

/** @typedef {{ projectKey: string, sessionId: string, subpath?: string }} SessionKey */
/** @typedef {{ type: string, uuid?: string, timestamp?: string, [name: string]: unknown }} SessionStoreEntry */
/** @typedef {{ sessionId: string, mtime: number, data: Record<string, unknown> }} SessionSummaryEntry */
/**
 * @typedef {(previous: SessionSummaryEntry | undefined, key: SessionKey, entries: SessionStoreEntry[]) =>
 *   SessionSummaryEntry} Fold
 */
/**
 * @typedef {object} StoreOptions
 * @property {string} [prefix] The prefix of all log and lease names; "claude/" by default.
 * @property {number} [ttl] A transcript expires this many seconds after its last write or renewal.
 * @property {import("./core/transport.js").WriteOptions["lease"]} [lease] Guards every write.
 * @property {Fold} [foldSessionSummary] The SDK's function of that name. It enables `listSessionSummaries`.
 */
/** @typedef {import("./client/client.js").Client} Client */

/** The store remembers the ids of so many recently used transcripts. */
const CACHED_TRANSCRIPTS = 1000;

/** Keeps each transcript in a session log: `PREFIX` + `PROJECT/SESSION/`, followed by the subpath for a subagent. */
export class RaftdSessionStore {
  #client;
  #options;
  /** @type {Map<string, ClaudeTranscript>} The least recently used comes first. */
  #transcripts = new Map();
  /** @type {((projectKey: string) => Promise<SessionSummaryEntry[]>) | undefined} */
  listSessionSummaries;

  /** @param {Client} client @param {StoreOptions} options */
  constructor(client, options = {}) {
    check("client", client, ["a Client", (value) => typeof value?.session === "function"]);
    options = checkOptions("new RaftdSessionStore", options);
    const { prefix = "claude/" } = options;
    this.#client = client;
    this.#options = { ...options, prefix };
    if (options.foldSessionSummary) this.listSessionSummaries = (projectKey) => this.#summaries(projectKey);
  }

  /**
   * Skips entries whose `uuid` is stored. Throws NotFound if the transcript has vanished since it was loaded, and
   * Conflict if the entries would hide a turn that another run has stored since.
   * @param {SessionKey} key @param {SessionStoreEntry[]} entries
   */
  async append(key, entries) {
    check("entries", entries, ["an array", Array.isArray]);
    if (entries.length === 0) return;
    const main = key.subpath ? this.#transcript({ projectKey: key.projectKey, sessionId: key.sessionId }) : undefined;
    await this.#transcript(key).append(entries, main);
  }

  /** @param {SessionKey} key @returns {Promise<SessionStoreEntry[] | null>} */
  async load(key) {
    return await this.#transcript(key).load();
  }

  /** @param {string} projectKey */
  async listSessions(projectKey) {
    return (await this.#mainLogs(projectKey, false)).map(({ sessionId, mtime }) => ({ sessionId, mtime }));
  }

  /** @param {Omit<SessionKey, "subpath">} key */
  async listSubkeys({ projectKey, sessionId }) {
    const main = nameOf(this.#options.prefix, { projectKey, sessionId });
    const subpaths = [];
    for await (const name of this.#client.sessions(main)) {
      if (name !== main) subpaths.push(decodeURIComponent(name.slice(main.length)));
    }
    return subpaths;
  }

  /**
   * Without a subpath, it also deletes the transcripts of subagents.
   * @param {SessionKey} key
   */
  async delete(key) {
    const { prefix, lease } = this.#options;
    const name = nameOf(prefix, key);
    if (key.subpath) await this.#client.session(name).delete({ lease });
    else await this.#client.deleteSessions(name, { lease });
    for (const cached of this.#transcripts.keys()) {
      if (key.subpath ? cached === name : cached.startsWith(name)) this.#transcripts.delete(cached);
    }
  }

  /**
   * Lists and deletes the conversations with this project key. The SDK knows no users: give each its own key.
   * @param {string} projectKey
   */
  user(projectKey) {
    const { prefix } = this.#options;
    const project = projectOf(prefix, projectKey);
    return new UserData(this.#client, project, (sessionId) => nameOf(prefix, { projectKey, sessionId }));
  }

  /**
   * The streamed replies of a conversation, which need not exist yet.
   * @param {Omit<SessionKey, "subpath">} key @returns {import("./replies/reply.js").Replies}
   */
  replies({ projectKey, sessionId }) {
    return this.#client._replies(nameOf(this.#options.prefix, { projectKey, sessionId }), this.#options.ttl);
  }

  /**
   * Waits until no other run holds the conversation, and returns the store to use for this run. After `wait` seconds it
   * throws LeaseHeld. A run that stalls for `leaseTtl` seconds, 15 unless given, loses the conversation. So does
   * one whose `releaseOn` aborts.
   * @param {Omit<SessionKey, "subpath">} key
   * @param {{ wait?: number, leaseTtl?: number, owner?: string, signal?: AbortSignal,
   *   releaseOn?: AbortSignal }} options
   * @returns {Promise<ExclusiveSessionStore>}
   */
  async exclusive({ projectKey, sessionId }, options = {}) {
    checkOptions("RaftdSessionStore.exclusive", options);
    if (this.#options.lease) throw new TypeError("this store already has a lease: call exclusive on one without it");
    const { wait = Infinity, leaseTtl, owner, signal, releaseOn } = options;
    const name = nameOf(this.#options.prefix, { projectKey, sessionId });
    const client = this.#client;
    const { ttl } = this.#options;
    const lease = await client.lease(name, { wait, ttl: leaseTtl, owner, signal, releaseOn });
    const renewals = new Renewals(client, name, lease, { ttl, releaseOn });
    try {
      const seconds = await renewals.start();
      return new ExclusiveSessionStore(client, { ...this.#options, lease }, renewals, seconds);
    } catch (error) {
      await lease.release();
      throw error;
    }
  }

  /** @param {SessionKey} key */
  #transcript(key) {
    const name = nameOf(this.#options.prefix, key);
    const transcript = this.#transcripts.get(name) ??
      new ClaudeTranscript(this.#client, name, key, this.#options, this instanceof ExclusiveSessionStore);
    this.#transcripts.delete(name);
    this.#transcripts.set(name, transcript);
    if (this.#transcripts.size > CACHED_TRANSCRIPTS) this.#transcripts.delete(this.#transcripts.keys().next().value);
    return transcript;
  }

  /** @param {string} projectKey */
  async #summaries(projectKey) {
    return (await this.#mainLogs(projectKey, true)).flatMap(({ sessionId, mtime, state }) => {
      const data = summaryOf(state);
      return data ? [{ sessionId, mtime, data }] : [];
    });
  }

  /** @param {string} projectKey @param {boolean} withState */
  async #mainLogs(projectKey, withState) {
    const project = projectOf(this.#options.prefix, projectKey);
    const logs = [];
    for await (const { name, changedAt, state } of this.#client.sessionDetails(project, { state: withState })) {
      const sessionId = sessionIdOf(project, name);
      if (sessionId !== null) logs.push({ sessionId, mtime: Number(changedAt), state });
    }
    return logs;
  }
}

/** The store of one run, as `exclusive` returns it. Its writes fail once another run may hold the conversation. */
export class ExclusiveSessionStore extends RaftdSessionStore {
  /** Aborts when the lease is lost, or the transcript has vanished or moved on. Pass it to `query`, which then stops. */
  abortController = new AbortController();
  #released = new AbortController();
  /** @type {Set<Promise<void>>} */
  #appends = new Set();
  #prefix;
  #renewals;

  /**
   * @param {Client} client @param {StoreOptions & { prefix: string, lease: import("./leases/lease.js").Lease }} options
   * @param {Renewals} renewals @param {number} seconds Until the next renewal.
   */
  constructor(client, options, renewals, seconds) {
    super(client, options);
    /** @type {import("./leases/lease.js").Lease} */
    this.lease = options.lease;
    this.#prefix = options.prefix;
    this.#renewals = renewals;
    forwardAbort(this.lease.signal, this.abortController);
    this.#keepRenewing(seconds);
  }

  /** The signal of `abortController`. Its reason is LeaseLost, NotFound or Conflict. */
  get signal() {
    // Reading the lease's signal checks its deadline.
    if (this.lease.signal.aborted) this.abortController.abort(this.lease.signal.reason);
    return this.abortController.signal;
  }

  /** @param {SessionKey} key @param {SessionStoreEntry[]} entries */
  async append(key, entries) {
    const isEmpty = entries?.length === 0;
    const appending = super.append(key, entries);
    this.#appends.add(appending);
    try {
      await appending;
      if (!isEmpty) this.#renewals.restarted(nameOf(this.#prefix, key));
    } catch (error) {
      if ([LeaseLost, NotFound, Conflict].some((kind) => error instanceof kind)) this.abortController.abort(error);
      throw error;
    } finally {
      this.#appends.delete(appending);
    }
  }

  /** Waits for the appends in flight, restarts each TTL that the run has not, then lets the next run begin. */
  async release() {
    await Promise.allSettled(this.#appends);
    this.#released.abort();
    await this.#renewals.finish();
    await this.lease.release();
  }

  [Symbol.asyncDispose]() {
    return this.release();
  }

  /** @param {number} seconds */
  async #keepRenewing(seconds) {
    forwardAbort(this.lease.signal, this.#released);
    await sleep(seconds, this.#released.signal);
    while (!this.#released.signal.aborted && this.lease.isHeld) {
      // After a failure the next round tries again. If the log expires meanwhile, the next append reports it.
      seconds = await this.#renewals.renewLogs().catch(() => seconds);
      await sleep(seconds, this.#released.signal);
    }
    // After `releaseOn`, the program need not call `release`.
    await this.#renewals.finish();
  }
}

takeNoOptions(RaftdSessionStore, ["load", "listSessions", "listSubkeys", "user", "replies"]);
takeNoOptions(RaftdSessionStore, ["append"], { isWrite: true });
takeNoOptions(RaftdSessionStore, ["delete"], { isWrite: true, neverCreates: true });
takeNoOptions(ExclusiveSessionStore, ["append"], { isWrite: true });
takeNoOptions(ExclusiveSessionStore, ["release"], { ...LOCK, neverCreates: true });

/** @param {string} prefix @param {string} projectKey */
const projectOf = (prefix, projectKey) => `${prefix}${escaped("projectKey", projectKey)}/`;

/** @param {string} prefix @param {SessionKey} key */
function nameOf(prefix, { projectKey, sessionId, subpath }) {
  if (subpath === "") {
    throw new RangeError(`session ${sessionId}: the subpath is empty. Omit it for the main transcript.`);
  }
  return `${projectOf(prefix, projectKey)}${escaped("sessionId", sessionId)}/${escaped("subpath", subpath ?? "")}`;
}

/**
 * Percent-encodes all but the unreserved characters of RFC 3986, as the Python store does.
 * @param {string} name @param {string} text
 */
function escaped(name, text) {
  check(name, text, TEXT);
  return percentEncoded(text).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}
