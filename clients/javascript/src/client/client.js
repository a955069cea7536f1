// What can be asked of a cluster.

import { check, OPTIONAL_PREFIX, PREFIX, TAG_FILTER } from "../core/arguments.js";
import { checkOptions, rejectUnread, takeNoOptions } from "../core/options.js";
import { Transport } from "../core/transport.js";
import { copyOf } from "../core/wire.js";
import { findKey, keyRequest, keyValueOf, lifetime } from "../kv/keys.js";
import { transact } from "../kv/transactions.js";
import { Heap } from "../heaps/heap.js";
import { acquire, holderOf, nextHolder } from "../leases/lease.js";
import { hasAttachmentName, pointerLogOf, visibleLogs } from "../logs/attachments.js";
import { matchesOf, searchRequest } from "../logs/search.js";
import { Session } from "../logs/session.js";
import { infoOf } from "../logs/summary.js";
import { Feed } from "../watch/feed.js";
import { Replies } from "../replies/reply.js";
import { Queue } from "../jobs/queue.js";
import { purge } from "./purge.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("../kv/keys.js").KeyValue} KeyValue */
/** @typedef {import("../kv/keys.js").Value} Value */
/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../core/transport.js").WriteOptions} WriteOptions */
/** @typedef {import("../core/transport.js").ConditionalOptions} ConditionalOptions */
/** @typedef {import("../kv/keys.js").Lifetime} Lifetime */
/** @typedef {import("../kv/transactions.js").Condition} Condition */
/** @typedef {import("../kv/transactions.js").Operation} Operation */
/** @typedef {{ order?: "name" | "changed" }} SessionOrder "changed": the most recently changed first. */

/** A client of a cluster. A call fails over to another node when one fails. All durations are in seconds. */
export class Client {
  #transport;

  /**
   * @param {...(string | URL | import("../core/transport.js").ClientOptions)} nodes Their addresses, then the options.
   */
  constructor(...nodes) {
    if (nodes.some(Array.isArray)) {
      throw new TypeError("pass the addresses as separate arguments: new Client(...addresses)");
    }
    const last = nodes.at(-1);
    const hasOptions = typeof last === "object" && last !== null && !(last instanceof URL) && !ArrayBuffer.isView(last);
    if (last instanceof Promise) throw new TypeError("an address or the options are a Promise: is an `await` missing?");
    if (hasOptions) rejectUnread("new Client", last, { names: ["token", "authority", "timeout", "learnMembers"] });
    this.#transport = hasOptions ? new Transport(nodes.slice(0, -1), last) : new Transport(nodes, {});
  }

  /**
   * Returns the key's value and revision, or null if the key does not exist.
   * @param {string} key @param {CallOptions} [options]
   */
  async get(key, options) {
    checkOptions("Client.get", options);
    const answer = await findKey(this.#transport, key, options);
    return answer && keyValueOf({ key, value: answer.bytes, revision: answer.revision });
  }

  /**
   * @param {string} key @param {Value} value @param {ConditionalOptions & Lifetime} options
   * @returns {Promise<Integer>} The revision.
   */
  async put(key, value, options = {}) {
    options = checkOptions("Client.put", options);
    const request = { ...keyRequest("PUT", key, ["revision"], options.ifRevision), query: lifetime(options) };
    return (await this.#transport.write({ ...request, body: copyOf(value) }, options)).json.revision;
  }

  /**
   * Deletes the key and returns whether it existed.
   * @param {string} key @param {ConditionalOptions} [options]
   */
  async delete(key, options) {
    options = checkOptions("Client.delete", options);
    const request = keyRequest("DELETE", key, ["deleted", "revision"], options.ifRevision);
    return Boolean((await this.#transport.write(request, options)).json.deleted);
  }

  /**
   * Deletes all keys with this prefix and returns their number. After a failure, some may remain.
   * @param {string} prefix @param {WriteOptions} options
   */
  async deletePrefix(prefix, options = {}) {
    options = checkOptions("Client.deletePrefix", options);
    return await this.#deleteAll("kv", "delete", prefix, options);
  }

  /** @param {string} kind @param {string} verb @param {string} prefix @param {WriteOptions} options */
  async #deleteAll(kind, verb, prefix, options) {
    check("prefix", prefix, PREFIX);
    const expects = ["deleted", "revision", "next"];
    const request = {
      subject: `${verb} ${prefix}*`,
      method: "DELETE",
      path: `/v1/${kind}`,
      query: { prefix },
      expects,
    };
    for (let page = 0, count = 0;; page++) {
      const idempotencyKey = options.idempotencyKey && `${options.idempotencyKey}/${page}`;
      const { json } = await this.#transport.write(request, { ...options, idempotencyKey });
      count += json.deleted;
      if (json.next === null) return count;
    }
  }

  /**
   * The keys with this prefix, in order.
   * @param {CallOptions & { limitPerPage?: number }} [options]
   */
  list(prefix = "", options) {
    checkOptions("Client.list", options);
    const request = listRequest("kv", "entries", prefix, { limit: options?.limitPerPage ?? 100 });
    return this.#transport.items(request, (page) => Array.from(page.entries, keyValueOf), options);
  }

  /**
   * Atomically runs `operations` if all conditions hold, and `otherwise` if not. Each has a result: whether a put
   * created the key, whether a delete found it, or what a get read.
   * @param {Condition[]} conditions @param {Operation[]} operations
   * @param {WriteOptions & Lifetime & { otherwise?: Operation[] }} options
   * @returns {Promise<{ succeeded: boolean, revision: Integer, results: (KeyValue | boolean | null)[] }>}
   */
  async transaction(conditions, operations, options = {}) {
    return await transact(this.#transport, conditions, operations, options);
  }

  /**
   * Watches the keys with this prefix.
   * @param {import("../watch/feed.js").FeedOptions} options @returns {Feed<import("../watch/feed.js").KeyChange>}
   */
  watch(prefix = "", options = {}) {
    check("prefix", prefix, OPTIONAL_PREFIX);
    checkOptions("Client.watch", options);
    return new Feed(this.#transport, { prefix }, options);
  }

  /**
   * Watches keys, session logs and heaps in one ordered stream. Pass a prefix for each kind, or none for all changes.
   * `session` matches exactly one log, in place of the prefix `sessions`. A large batch arrives as one
   * `session_append` for each entry, or with `expand: false` as one `session_extend`.
   * @param {import("../watch/feed.js").FeedOptions & { keys?: string, sessions?: string, session?: string,
   *   heaps?: string, expand?: boolean }} options
   */
  feed(options = {}) {
    checkOptions("Client.feed", options);
    let { keys, sessions, session, heaps } = options;
    if ((keys ?? sessions ?? session ?? heaps) === undefined) keys = sessions = heaps = "";
    return new Feed(this.#transport, { prefix: keys, sessions, session, heaps }, options);
  }

  /**
   * Acquires the lease. Throws LeaseHeld if another owner holds it for longer than `wait`. It expires `ttl` seconds
   * after the last renewal: 15 by default, and more than 5 to survive the loss of a node. `signal` ends only the wait;
   * `releaseOn` also releases the lease whenever it aborts.
   * @param {string} name @param {import("../leases/lease.js").Terms} terms
   */
  lease(name, terms = {}) {
    return acquire(this.#transport, name, terms);
  }

  /**
   * Returns the holder of the lease, or null. Waits up to `wait` for a holder whose fencing token is not `after`.
   * @param {string} name @param {CallOptions & { after?: Integer, wait?: number }} options
   */
  holder(name, options = {}) {
    return nextHolder(this.#transport, name, options);
  }

  /**
   * The holders of the leases with this prefix.
   * @param {CallOptions} [options]
   */
  holders(prefix = "", options) {
    checkOptions("Client.holders", options);
    const request = listRequest("leases", "leases", prefix);
    return this.#transport.items(request, (page) => Array.from(page.leases, holderOf), options);
  }

  /** @param {string} name */
  session(name) {
    return new Session(this.#transport, name, Replies);
  }

  /**
   * The names of the sessions with this prefix. The logs of replies are omitted, unless it contains `/@raftd/`.
   * @param {CallOptions & SessionOrder} [options] @returns {AsyncGenerator<string, void>}
   */
  sessions(prefix = "", options) {
    checkOptions("Client.sessions", options);
    const request = listRequest("sessions", "sessions", prefix, { order: options?.order });
    return visibleLogs(this.#transport, request, ({ name }) => name, options);
  }

  /**
   * The sessions with this prefix, as `info` describes them. `state` is null unless it is requested.
   * @param {CallOptions & SessionOrder & { state?: boolean }} [options]
   */
  sessionDetails(prefix = "", options) {
    checkOptions("Client.sessionDetails", options);
    const query = { detail: true, order: options?.order, state: options?.state || undefined };
    const request = listRequest("sessions", "sessions", prefix, query);
    return visibleLogs(this.#transport, request, detailsOf, options);
  }

  /**
   * The entries that contain this text, ignoring case. The most recently changed log comes first, and in it the newest
   * entry. For a search box, pass `match: "words"`: it finds all words in any order in messages and titles, and ignores
   * accents, images, system prompts and reasoning.
   * @param {string} text @param {CallOptions & { match?: import("../logs/search.js").MatchMode }} [options]
   * @returns {AsyncGenerator<import("../logs/search.js").Match, void>}
   */
  searchSessions(text, prefix = "", options) {
    checkOptions("Client.searchSessions", options);
    return this.#transport.items(searchRequest(text, prefix, options?.match), matchesOf, options);
  }

  /**
   * Not part of the public API.
   * @param {string} text @param {string} prefix @param {number} limit @param {string | null} after
   * @param {CallOptions & { match?: import("../logs/search.js").MatchMode }} options
   */
  async _searchPage(text, prefix, limit, after, options) {
    const request = searchRequest(text, prefix, options.match, { limit, start_after: after ?? undefined });
    const { json } = await this.#transport.call(request, { signal: options.signal });
    return { matches: matchesOf(json), next: /** @type {string | null} */ (json.next) };
  }

  /**
   * Not part of the public API. The replies of a conversation that a framework stores.
   * @param {string} name @param {number} [ttl] @returns {Replies}
   */
  _replies(name, ttl) {
    return new Replies(this.#transport, this.session(pointerLogOf(name)), name, ttl);
  }

  /**
   * Not part of the public API. For an adapter's prefix, under which the name alone identifies an attachment.
   * @param {string} prefix @param {import("../base/json.js").Integer} [token] That of a lease that was just granted.
   */
  async *_sessionDetails(prefix, token) {
    let after;
    do {
      const request = listRequest("sessions", "sessions", prefix, { detail: true, start_after: after });
      const { json } = await readAfterGrant(this.#transport, request, token);
      yield* Array.from(json.sessions, detailsOf).filter(({ name }) => !hasAttachmentName(name.slice(prefix.length)));
      after = json.next;
    } while (after !== null);
  }

  /**
   * Not part of the public API.
   * @param {string} prefix @param {number} limit @param {string | null} after @param {CallOptions} options
   */
  async _newestSessions(prefix, limit, after, options) {
    const query = { detail: true, order: "changed", state: true, limit, start_after: after ?? undefined };
    const { json } = await this.#transport.call(listRequest("sessions", "sessions", prefix, query), options);
    return { sessions: Array.from(json.sessions, detailsOf), next: /** @type {string | null} */ (json.next) };
  }

  /**
   * Deletes all sessions with this prefix and returns their number. After a failure, some may remain.
   * @param {string} prefix @param {WriteOptions} options
   */
  async deleteSessions(prefix, options = {}) {
    options = checkOptions("Client.deleteSessions", options);
    return await this.#deleteAll("sessions", "delete sessions", prefix, options);
  }

  /** @param {string} name */
  heap(name) {
    return new Heap(this.#transport, name);
  }

  /**
   * The heaps with this prefix that have contents.
   * @param {CallOptions} [options]
   * @returns {AsyncGenerator<import("../heaps/heap.js").HeapInfo & { tags: Record<string, string> }, void>}
   */
  heaps(prefix = "", options) {
    checkOptions("Client.heaps", options);
    const request = listRequest("heaps", "results", prefix, { contents: true });
    return this.#transport.items(request, (page) => page.results, options);
  }

  /**
   * The heaps that have all these tags.
   * @param {Record<string, string>} tags @param {CallOptions & { prefix?: string }} options
   * @returns {AsyncGenerator<{ heap: string, tags: Record<string, string> }, void>}
   */
  taggedHeaps(tags = {}, options = {}) {
    check("tags", tags, TAG_FILTER);
    checkOptions("Client.taggedHeaps", options);
    const tag = Object.entries(tags).map((pair) => pair.join("="));
    const request = listRequest("heaps", "results", options.prefix ?? "", { tag });
    return this.#transport.items(request, (page) => page.results, options);
  }

  /** @param {string} name Without a slash. @returns {Queue} */
  queue(name) {
    return new Queue(this.#transport, name);
  }

  /**
   * Erases all deleted, expired and overwritten data from every member. Needs an administrator's token. Throws
   * PurgeIncomplete after `timeout`, 600 by default, or as soon as the remaining members need the operator.
   * @param {CallOptions & { timeout?: number }} options
   */
  purge(options = {}) {
    return purge(this.#transport, options);
  }
}

takeNoOptions(Client, ["session", "heap", "queue"]);

/** @param {string} kind @param {string} member Where a page has its items. @param {string} prefix */
function listRequest(kind, member, prefix, query = {}) {
  check("prefix", prefix, OPTIONAL_PREFIX);
  const expects = [member, "next"];
  return { subject: `list ${kind}/${prefix}*`, path: `/v1/${kind}`, query: { prefix, ...query }, expects };
}

/** @param {any} members */
function detailsOf(members) {
  return { name: String(members.name), ...infoOf(members) };
}

/**
 * A token is the revision of its grant. A node's state at that revision has every write that was acknowledged before
 * the grant, so the call that acquired the lease needs no further round trip between the nodes.
 * @param {Transport} transport @param {import("../core/transport.js").Request} request
 * @param {import("../base/json.js").Integer} [token]
 */
async function readAfterGrant(transport, request, token) {
  // Twice, since a follower applies the grant a moment after it has relayed the response.
  for (let attempt = 0; token !== undefined && attempt < 2; attempt++) {
    const answer = await transport.call({ ...request, query: { ...request.query, consistency: "stale" } });
    const revision = answer.headers.get("Raftd-Revision") ?? "";
    if (/^\d+$/.test(revision) && BigInt(revision) >= token) return answer;
  }
  return await transport.call(request);
}
