// Changes as they happen: the server-sent events of `/v1/watch`.

import { parse } from "../base/json.js";
import { forwardAbort, sleep } from "../base/time.js";
import { eventsOf, RECONNECT_PAUSE_SECONDS } from "../http/sse.js";
import { takeNoOptions } from "../core/options.js";
import { keyOf, keyValueOf } from "../kv/keys.js";
import { entryOf } from "../logs/entries.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {{ id: string, revision: Integer }} Place A feed with `after: id` resumes after it. */
/**
 * @typedef {Place & ({ type: "put" } & import("../kv/keys.js").KeyValue
 *   | { type: "delete", key: string, expired: boolean })} KeyChange
 * @typedef {KeyChange | Place & (
 *   | { type: "session_append", session: string, index: number, entry: import("../logs/entries.js").Entry | null }
 *   | { type: "session_extend", session: string, firstIndex: number, nextIndex: number }
 *   | { type: "session_fork", session: string, forkedFrom: import("../logs/summary.js").Origin }
 *   | { type: "session_trim", session: string, firstIndex: number }
 *   | { type: "session_truncate", session: string, nextIndex: number }
 *   | { type: "session_update", session: string }
 *   | { type: "session_delete", session: string, expired: boolean }
 *   | { type: "heap_tags", heap: string, tags: Record<string, string> | null }
 *   | { type: "heap_write", heap: string, size: number }
 *   | { type: "heap_delete", heap: string })} Change `entry` and `tags` are null if since removed or changed.
 * @typedef {{ fromRevision?: Integer, after?: string, signal?: AbortSignal }} FeedOptions
 */

/** @type {import("../core/transport.js").Request} */
const WATCH = {
  subject: "watch",
  path: "/v1/watch",
  expects: "events",
  lane: null,
  isStream: true,
  needsReadiness: true,
};

/** @type {Record<string, ((members: any) => object) | undefined>} */
const READERS = {
  put: keyValueOf,
  delete: ({ expired = false, ...name }) => ({ key: keyOf(name), expired }),
  session_append: (all) => ({ session: all.session, index: all.index, entry: all.dropped ? null : entryOf(all) }),
  session_extend: (all) => ({ session: all.session, firstIndex: all.first_index, nextIndex: all.next_index }),
  session_fork: ({ session, forked_from }) => ({ session, forkedFrom: forked_from }),
  session_trim: ({ session, first_index }) => ({ session, firstIndex: first_index }),
  session_truncate: ({ session, next_index }) => ({ session, nextIndex: next_index }),
  session_update: ({ session }) => ({ session }),
  session_delete: ({ session, expired = false }) => ({ session, expired }),
  heap_tags: ({ heap, tags = null }) => ({ heap, tags }),
  heap_write: ({ heap, size }) => ({ heap, size }),
  heap_delete: ({ heap }) => ({ heap }),
};

/**
 * An ordered stream of changes, each delivered once, to one loop at a time. It fails over when its node fails.
 * After a `break`, or Unavailable, the next loop resumes where the last one stopped.
 * @template {Change} T
 */
export class Feed {
  #transport;
  #request;
  #lastId;
  #signal;
  #isClosed = false;
  /** Aborts on `close`, and with the caller's signal. */
  #stop = new AbortController();

  /**
   * @param {import("../core/transport.js").Transport} transport @param {object} prefixes
   * @param {FeedOptions & { expand?: boolean }} options
   */
  constructor(transport, prefixes, { fromRevision, after, expand = true, signal }) {
    const query = { ...prefixes, from_revision: fromRevision, expand };
    this.#request = { ...WATCH, query };
    this.#transport = transport;
    this.#lastId = after;
    this.#signal = signal;
  }

  /** Starts the feed now instead of at the first loop, so that no later change is missed. */
  async start() {
    if (this.#lastId !== undefined || this.#request.query.from_revision !== undefined) return this;
    // A node first tells the place, in an event without a change.
    for await (const _ of this.#events()) break;
    return this;
  }

  /** Closes the feed, which stops the current loop and any later one. */
  close() {
    this.#isClosed = true;
    this.#stop.abort();
  }

  /** @returns {AsyncGenerator<T, void>} */
  async *[Symbol.asyncIterator]() {
    for await (const { event: type, id, data } of this.#events()) {
      const read = READERS[type];
      if (!read) continue;
      const members = parse(data);
      const change = /** @type {Change} */ (Object.assign(read(members), { type, id, revision: members.revision }));
      const hasEntries = change.type === "session_append" || change.type === "session_extend";
      // The logs in which a job notes its progress.
      if (hasEntries && /\/@raftd\/replies\/@(progress|calls)$/.test(change.session)) continue;
      yield /** @type {T} */ (change);
    }
  }

  /** The events that have an id. After an `error` the node ends the stream, and tells why when it is asked again. */
  async *#events() {
    while (!this.#isClosed) {
      const stopForwarding = forwardAbort(this.#signal, this.#stop);
      const stream = await this.#connect().catch((error) => {
        stopForwarding();
        if (!this.#isClosed) throw error;
        return undefined;
      });
      try {
        for await (const fields of eventsOf(stream, this.#stop.signal)) {
          if (!fields.id) continue;
          this.#lastId = fields.id;
          yield fields;
        }
      } finally {
        stopForwarding();
      }
      await sleep(RECONNECT_PAUSE_SECONDS, this.#signal);
    }
  }

  async #connect() {
    const headers = this.#lastId === undefined ? undefined : { "Last-Event-ID": this.#lastId };
    return (await this.#transport.call({ ...this.#request, headers }, { signal: this.#stop.signal })).stream;
  }
}

takeNoOptions(Feed, ["start", "close"]);
