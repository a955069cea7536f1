// One reply of a conversation: its start, its job, its readers and its end.

import { LeaseLost, ReplyError, Unavailable } from "../base/errors.js";
import { forwardAbort } from "../base/time.js";
import { check, FUNCTION, guardOf, REASON, rejectOptions, TEXT } from "../core/arguments.js";
import { checkOptions, takeNoOptions } from "../core/options.js";
import { Feed } from "../watch/feed.js";
import { ReplyEvents } from "./events.js";
import { AISDKFormat, EventSourceFormat } from "./formats.js";
import { pointerOf, publicReason, ReplyLog } from "./log.js";
import { closeReason, endedError, isRetrying, MESSAGE_ID, textOf } from "./outcomes.js";
import { checkIsPlain } from "./pending.js";
import { Pieces } from "./pieces.js";
import { Start } from "./start.js";
import { awaitTurn } from "./turn.js";

/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("../logs/entries.js").NewEntry} NewEntry */
/** @typedef {import("../logs/entries.js").Changes & { append?: (NewEntry | object)[] }} Question */
/**
 * @typedef {Question & import("../core/transport.js").Guard & { ifExists?: boolean, keepPartial?: boolean,
 *   timeout?: number, logTtl?: number, job?: import("./new-job.js").NewJob | null }} StartOptions
 */
/**
 * @typedef {object} JobOptions
 * @property {number} [leaseTtl] A dead job is replaced after this time: 10 by default.
 * @property {number} [wait] Seconds to wait for another job of this reply, before LeaseHeld. No limit by default.
 * @property {AbortSignal} [signal] Leaves the reply to a successor, for example at a shutdown.
 */
/** @typedef {{ duration?: number, format?: "event-source" | "ai-sdk", signal?: AbortSignal }} EventOptions */

const HEADERS = {
  "Content-Type": "text/event-stream",
  "Cache-Control": "no-store, no-transform",
  "X-Accel-Buffering": "no",
};
const AI_SDK_HEADERS = { ...HEADERS, "x-vercel-ai-ui-message-stream": "v1" };

/** A streamed reply in a conversation. Any process may start, stop or read it, and one at a time runs its job. */
export class Reply {
  #log;
  #transport;
  /** @type {Pieces | undefined} */
  #openPieces;
  /** @type {[string, import("../base/json.js").Integer][]} */
  #fenced = [];
  /**
   * Set it in the job to store this instead of an assistant's message with the text.
   * @type {unknown}
   */
  message;

  /** @param {import("../core/transport.js").Transport} transport @param {ReplyLog} log */
  constructor(transport, log) {
    this.#transport = transport;
    this.#log = log;
    /** @type {string} */
    this.id = log.id;
    /** @type {string} The name of its log, and of its job's lease. */
    this.name = log.log.name;
  }

  /**
   * Supersedes the conversation's open reply. Then one `Session.write` with these options stores the question, and makes
   * this reply the current one. A repeated call does nothing, until the reply's log expires `logTtl` seconds (3600) after
   * its last write. With `keepPartial`, a reply that does not complete is stored too, with its `status` and `reason`.
   * A reply that carries out a decision, such as an approval, is not superseded: this one's job begins after its end.
   * Readers fail a reply that has had no job for `timeout` seconds (60).
   * The same write queues `job`, from `Queue.job`. The reply then waits for as long as that job is queued, and an error
   * in `run` leaves it open for the next attempt, except ReplyError.
   * An adapter's reply takes only `job`, `keys`, `keepPartial`, these times, and the `ttl` of its pending messages.
   * @param {StartOptions} options
   */
  async start(options = {}) {
    const own = ["append", "truncate", "set", "unset", "ifRevision", "ifExists"];
    rejectOptions(options, "the reply's id makes a retry safe", "idempotencyKey", "lease");
    options = checkOptions("Reply.start", options);
    if (!this.#log.storesMessage) rejectOptions(options, "the framework writes the conversation", ...own);
    const { append, truncate, set, unset, ttl, keys, keepPartial = false, timeout = 60, logTtl = 3600 } = options;
    if (!(timeout > 0)) throw new RangeError(`timeout must be more than 0, not ${timeout}`);
    if (!this.#log.storesMessage && !((ttl ?? 1) >= 1)) throw new RangeError(`ttl must be at least 1, not ${ttl}`);
    const state = { timeout: Math.min(Number(timeout), logTtl), keep_partial: keepPartial };
    const { job } = options;
    if (job && typeof job._writes !== "function") {
      throw new TypeError("the option job must be the result of queue.job(data)");
    }
    await new Start(this.#log).run({ append, truncate, set, unset, ttl, keys }, state, logTtl, guardOf(options), job);
  }

  /**
   * Stops the reply, even if its job is dead or has not begun. Afterwards the job can store nothing, and its leases are
   * released. Returns false if the reply has ended in another way.
   * @param {string | null} [reason]
   */
  async stop(reason) {
    check("reason", reason, REASON);
    return (await this.#log.end("stopped", reason)).status === "stopped";
  }

  /**
   * Returns the status, and the text that is durable. `retrying` is present while an open reply's job has failed, and
   * the next attempt has written nothing yet.
   * @returns {Promise<Outcome & { text: string, retrying?: true }>}
   */
  async read() {
    const info = await this.#log.log.info();
    const outcome = await this.#log.review(info);
    const notice = outcome.status === "open" && isRetrying(info) && { retrying: /** @type {const} */ (true) };
    const contents = await this.#log.log.read({ emptyIfAbsent: false });
    checkIsPlain(this.name, contents?.state);
    return contents
      ? { ...outcome, text: textOf(contents.entries), ...notice }
      : { status: "gone", reason: null, text: "" };
  }

  /**
   * Yields the body of a response for `EventSource`: text as `message` events, `activity`, `reset` after a takeover,
   * `retrying` with true or false after a failed attempt, and last `end` with the status and reason. It also ends after
   * `duration` seconds (20), and the browser reconnects. So a server that waits for its responses can shut down.
   * The format `ai-sdk` is the UI message stream of Vercel's AI SDK. It always begins at the start of the reply, has no
   * `duration` by default, and ends with an error if the reply is still open.
   * @param {string | null} [lastEventId] @param {EventOptions} options @returns {AsyncGenerator<string, void>}
   */
  events(lastEventId, options = {}) {
    check("lastEventId", lastEventId, REASON);
    checkOptions("Reply.events", options);
    const { format = "event-source", duration = format === "ai-sdk" ? Infinity : 20, signal } = options;
    if (format !== "event-source" && format !== "ai-sdk") {
      throw new RangeError(`format must be "event-source" or "ai-sdk", not ${format}`);
    }
    if (!(duration > 0)) throw new RangeError(`duration must be more than 0, not ${duration}`);
    if (format === "ai-sdk") return new ReplyEvents(this.#log, null, signal).events(duration, new AISDKFormat(this.id));
    return new ReplyEvents(this.#log, lastEventId || null, signal).events(duration, new EventSourceFormat());
  }

  /**
   * The `events` as the response to a request of a Fetch-style server.
   * @param {Request} request @param {EventOptions} options
   */
  response(request, options = {}) {
    const reading = new AbortController();
    const events = this.events(request.headers.get("Last-Event-ID"), { ...options, signal: reading.signal });
    const subscriptions = [request.signal, options.signal].map((signal) => forwardAbort(signal, reading));
    const end = async () => {
      subscriptions.forEach((unsubscribe) => unsubscribe());
      reading.abort();
      await events.return();
    };
    let isCancelled = false;
    const body = new ReadableStream({
      async pull(controller) {
        const { done, value } = await events.next().catch((error) => end().then(() => Promise.reject(error)));
        if (done) await end();
        if (isCancelled) return;
        if (done) controller.close();
        else controller.enqueue(new TextEncoder().encode(value));
      },
      cancel() {
        isCancelled = true;
        return end();
      },
    });
    return new Response(body, { headers: options.format === "ai-sdk" ? AI_SDK_HEADERS : HEADERS });
  }

  /**
   * Runs `body` as the reply's job, and returns its result. It discards a dead worker's text first, and stores the message
   * at the end. An error fails the reply, except LeaseLost and Unavailable: after those, run the job again. Throws
   * ReplyEnded if the reply has ended before, or is stopped, superseded or deleted meanwhile.
   * @template T @param {(reply: Reply) => T | Promise<T>} body @param {JobOptions} options @returns {Promise<T>}
   */
  async run(body, options = {}) {
    check("the first argument of run", body, FUNCTION);
    checkOptions("Reply.run", options);
    const { leaseTtl, wait = Infinity, signal } = options;
    const { log } = this.#log;
    const settle = async () => await this.#log.settle(await log.info());
    const info = await log.info({ signal });
    if (!info || info.closed || !await this.#log.isStarted()) throw endedError(this.name, await settle());
    checkIsPlain(this.name, info.state);
    let hasBegun = false;
    const terms = { ttl: info.ttl, leaseTtl, wait, signal, takeOver: true, ifExists: true };
    const isQueued = Boolean(info.state?.job);
    const result = await log.writer((writer) => (hasBegun = true, this.#generate(writer, body, isQueued)), terms)
      .catch(async (error) => {
        const outcome = signal?.aborted ? null : await settle().catch(() => null);
        const isOwn = !outcome || outcome.status === "open" || (hasBegun && outcome.status === "failed");
        throw isOwn ? error : endedError(this.name, outcome, error);
      });
    const outcome = await settle();
    if (outcome.status !== "complete") throw endedError(this.name, outcome);
    return result;
  }

  /** In the job: aborts when the reply is stopped or lost. Pass it to the model's request, and check it before a tool. */
  get signal() {
    return this.#writer.signal;
  }

  /** In the job: pass it as `lease` of other writes. They fail after a stop or a takeover. */
  get lease() {
    return this.#writer.lease;
  }

  /**
   * In the job: queues a piece of text, or any other JSON value as activity for the readers, who get NaN as null.
   * Throws TypeError or RangeError for what is not JSON, and InvalidRequest for a piece above the cluster's
   * `--max-append-size`. The job may catch these and continue.
   * @param {unknown} data
   */
  async write(data) {
    await this.#pieces.write(data);
  }

  /**
   * In the job: makes a stop or a newer reply release this lease too, such as that of `exclusive`.
   * @param {import("../leases/lease.js").Lease} lease
   */
  async fence(lease) {
    this.#fenced.push([lease.name, lease.token]);
    await this.#writer._set({ leases: this.#fenced });
  }

  get #writer() {
    return this.#pieces.writer;
  }

  get #pieces() {
    if (this.#openPieces) return this.#openPieces;
    throw new TypeError(`reply ${this.name}: only its job can do this. Call it in the function that you pass to run.`);
  }

  /**
   * @template T @param {import("../logs/writer.js").Writer} writer @param {(reply: Reply) => T | Promise<T>} body
   * @param {boolean} isQueued The queue then retries the job, and fails the reply when it gives up.
   */
  async #generate(writer, body, isQueued) {
    if (writer.nextIndex > 0) await writer.truncate();
    const watching = new AbortController();
    this.#watch(writer, watching.signal).catch(() => {});
    const pieces = this.#openPieces = new Pieces(this.#log.log, writer);
    this.#fenced = [];
    this.message = undefined;
    try {
      if (!await awaitTurn(this.#log, isQueued, writer.signal)) {
        throw endedError(this.name, { status: "gone", reason: null });
      }
      const result = await body(this);
      await pieces.flush(this.message === undefined ? undefined : { id: MESSAGE_ID, data: this.message });
      return result;
    } catch (error) {
      if (!(error instanceof LeaseLost || error instanceof Unavailable)) {
        await pieces.flush().catch(() => {});
        if (isQueued && !(error instanceof ReplyError)) throw error;
        await this.#log.log.stop(closeReason("failed", publicReason(error)), { lease: writer.lease }).catch(() => {});
      }
      throw error;
    } finally {
      watching.abort();
      if (this.#openPieces === pieces) this.#openPieces = undefined;
    }
  }

  /**
   * Makes an idle writer notice a stop at once. If the feed fails, its next renewal does.
   * @param {import("../logs/writer.js").Writer} writer @param {AbortSignal} signal
   */
  async #watch(writer, signal) {
    const fromRevision = BigInt(writer._revision) + 1n;
    for await (const _ of new Feed(this.#transport, { session: this.name }, { fromRevision, signal })) {
      writer._renewNow();
    }
  }
}

/** The replies of a conversation that an agent framework stores. An adapter returns it. */
export class Replies {
  #transport;
  #chat;
  #conversation;
  #ttl;

  /**
   * @param {import("../core/transport.js").Transport} transport @param {import("../logs/session.js").Session} chat
   * @param {string} conversation @param {number} [ttl] The one that the adapter's writes set.
   */
  constructor(transport, chat, conversation, ttl) {
    this.#transport = transport;
    this.#chat = chat;
    this.#conversation = conversation;
    this.#ttl = ttl;
  }

  /**
   * Like `Session.reply`, but the framework stores the messages.
   * @param {string} id
   */
  reply(id) {
    check("id", id, TEXT);
    if (id === "") throw new RangeError("the id of a reply must not be empty");
    return new Reply(this.#transport, this.#log(id));
  }

  /** Like `Session.currentReply`. */
  async currentReply() {
    for (let id; (id = pointerOf((await this.#chat.info())?.state));) {
      const reply = this.#log(id);
      if ((await reply.review(await reply.log.info())).status === "open") return this.reply(id);
    }
    return null;
  }

  /**
   * Returns the questions and incomplete texts that wait for Python's `stream_reply`, oldest first.
   * @returns {Promise<Record<string, any>[]>}
   */
  async pending() {
    return (await this.#chat.read()).entries.map(({ data }) => (checkIsPlain(this.#chat.name, data), data.message));
  }

  /** @param {string} id */
  #log(id) {
    return new ReplyLog(this.#transport, this.#chat, this.#conversation, String(id), this.#ttl);
  }
}

takeNoOptions(Reply, ["stop", "write", "fence"], { isWrite: true, neverCreates: true });
takeNoOptions(Reply, ["read"]);
takeNoOptions(Replies, ["reply", "currentReply", "pending"]);
