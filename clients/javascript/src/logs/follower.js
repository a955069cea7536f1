// The entries of one session log as they are written: the server-sent events of `/v1/sessions/NAME/stream`.

import { NotFound, WriterLost } from "../base/errors.js";
import { parse } from "../base/json.js";
import { Deadline, sleep } from "../base/time.js";
import { eventsOf, RECONNECT_PAUSE_SECONDS } from "../http/sse.js";
import { check } from "../core/arguments.js";
import { checkOptions } from "../core/options.js";
import { refusal, stopped } from "../core/refusals.js";
import { segment } from "../core/wire.js";
import { entryOf } from "./entries.js";

/**
 * @typedef {import("./entries.js").Entry & { offset: string }} StreamEntry `follow({ after: offset })` resumes after it.
 */
/**
 * @typedef {object} FollowOptions
 * @property {string | number | import("./session.js").Transcript | null} [after] An entry's `offset` or index, "now", or
 *   a result of `read`.
 * @property {number} [wait] Seconds to wait for the log to appear, and for a lost writer's successor.
 * @property {AbortSignal} [signal]
 */
/** @typedef {{ offset?: string, start_after?: number, epoch?: import("../base/json.js").Integer }} Position */

/** @type {Record<string, number | undefined>} After any other `failed` event, a new request decides. */
const FINAL_STATUSES = { not_found: 404, writer_lost: 409, log_reset: 410, log_trimmed: 410 };
/** The stream omits these members of a message. */
const NO_STEP = { code: "", input_heap: null, output_heap: "", output_fs: null };
/** @type {import("../core/arguments.js").Type} */
const START = [
  'an offset, an index, "now" or a result of read()',
  (value) => typeof value === "string" || Number.isInteger(value) || Number.isInteger(value.nextIndex),
];

/**
 * The entries of a log, each delivered once and in order, to one loop at a time. It fails over when its node fails.
 * After a `break` or an error, the next loop resumes where the last one stopped.
 */
export class Follower {
  /** @type {import("./summary.js").Closure | null} How the log was closed, once a loop has reached its end. */
  closed = null;
  #transport;
  /** @type {import("../core/transport.js").Request} */
  #request;
  #position;
  #wait;
  #signal;
  /** @type {Deadline | undefined} Runs while there may be no log or no writer. */
  #patience;

  /** @param {import("../core/transport.js").Transport} transport @param {string} name @param {FollowOptions} options */
  constructor(transport, name, options) {
    checkOptions("Session.follow", options);
    this.#transport = transport;
    this.#request = {
      subject: `follow session ${name}`,
      path: `/v1/sessions/${segment(name)}/stream`,
      about: { kind: "session", name },
      expects: "events",
      lane: null,
      isStream: true,
    };
    this.#position = positionOf(options.after ?? -1);
    this.#wait = Number(options.wait ?? 0);
    this.#signal = options.signal;
  }

  /** @returns {AsyncGenerator<StreamEntry, void>} */
  async *[Symbol.asyncIterator]() {
    this.#patience = new Deadline(this.#wait);
    for (;;) {
      try {
        if (yield* this.#readConnection()) return;
      } catch (error) {
        if (error instanceof NotFound && !this.#hasSeenLog) {
          // All entries of a log that appears later are new.
          if (this.#position.offset === "now") this.#position = {};
        } else if (!(error instanceof WriterLost)) throw error;
        this.#patience ??= new Deadline(this.#wait);
        if (this.#patience.left === 0) throw error;
      }
      await sleep(RECONNECT_PAUSE_SECONDS, this.#signal);
    }
  }

  get #hasSeenLog() {
    return Boolean(this.#position.epoch || this.#position.offset?.includes("_"));
  }

  /** @returns {AsyncGenerator<StreamEntry, boolean>} Whether the log is complete. */
  async *#readConnection() {
    const signal = this.#signal;
    const { subject } = this.#request;
    // A node waits only briefly, so a silent one costs little.
    const wait = Math.ceil(1000 * Math.min(this.#patience?.left ?? this.#wait, this.#transport.timeout / 4)) / 1000;
    const query = { ...this.#position, live: "sse", wait: wait || undefined };
    const { stream } = await this.#transport.call({ ...this.#request, query, wait }, { signal });
    for await (const { event, id, data } of eventsOf(stream, signal)) {
      if (event === "data") {
        this.#patience = undefined;
        for (const item of parse(data)) {
          if (signal?.aborted) return false;
          const offset = id.replace(/_\w+_/, `_${(item.index + 1).toString(16).padStart(16, "0")}_`);
          this.#position = { offset };
          yield { ...entryOf({ ...NO_STEP, ...item }), offset };
        }
      } else if (event === "control") {
        if (this.#control(JSON.parse(data))) return true;
      } else if (event === "failed") {
        const failure = parse(data);
        const status = FINAL_STATUSES[failure.code];
        if (status) throw refusal(subject, { status, failure }, false);
      }
    }
    return false;
  }

  /**
   * Returns whether the log is complete.
   * @param {any} members
   */
  #control(members) {
    this.#position = { offset: members.streamNextOffset };
    if (members.writerLost) this.#patience ??= new Deadline(this.#wait);
    else if (members.upToDate) this.#patience = undefined;
    if (!members.streamClosed) return false;
    this.closed = { reason: members.closeReason ?? null, stopped: Boolean(members.stopped) };
    if (members.stopped) throw stopped(this.#request.subject, this.closed.reason);
    return true;
  }
}

/** @param {NonNullable<FollowOptions["after"]>} after @returns {Position} */
function positionOf(after) {
  check("the option after", after, START);
  if (typeof after === "string") return { offset: after };
  if (typeof after === "number") return after === -1 ? {} : { start_after: after };
  return after.nextIndex === 0 ? {} : { start_after: after.nextIndex - 1, epoch: after.epoch };
}
