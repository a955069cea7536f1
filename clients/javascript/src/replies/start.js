// The start of a reply. A dry run comes first, so that a rejected question leaves the previous reply open.

import { Conflict, Forbidden, LeaseLost, RaftdError, Unavailable } from "../base/errors.js";
import { stringify } from "../base/json.js";
import { segment } from "../core/wire.js";
import { isMismatch, retryOnMismatch } from "../logs/conversation.js";
import { encodeAll } from "../logs/entries.js";
import { pointerOf } from "./log.js";
import { closeReason } from "./outcomes.js";
import { pointerTtl, waitingCount, waitingOf } from "./pending.js";

/** @typedef {import("./log.js").ReplyLog} ReplyLog */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../logs/session.js").Transcript} Transcript */
/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("../logs/conversation.js").Head} Head */
/** @typedef {import("./reply.js").Question} Question */
/** @typedef {import("../core/transport.js").Claim} Claim */
/**
 * @typedef {{ chat: Head, write: Question, previous?: ReplyLog, mustWait?: boolean, rejection?: unknown }} Plan
 *   A start's write to `chat`, the reply that it supersedes, and the error of its dry run.
 */

/** The least TTL of an open reply's log if it has a job, which may wait behind a backlog. */
export const QUEUED_TTL = 86400;

export class Start {
  #reply;

  /** @param {ReplyLog} reply */
  constructor(reply) {
    this.#reply = reply;
  }

  /**
   * @param {Question} question @param {Record<string, unknown>} state @param {number} ttl
   * @param {Integer | "*" | undefined} guard @param {import("./new-job.js").NewJob | null} [job]
   */
  async run(question, state, ttl, guard, job) {
    /** @type {import("../logs/entries.js").Changes} */
    let queued = {};
    if (job) {
      // The cluster sees it only when the reply ends, where a rejection would block the conversation.
      if (!(ttl >= 1)) throw new RangeError(`logTtl must be at least 1, not ${ttl}`);
      const id = job._id ?? this.#reply.log.name;
      const link = {
        conversation: this.#reply.conversation,
        id: this.#reply.id,
        framework: !this.#reply.storesMessage,
      };
      question = { ...question, keys: [...question.keys ?? [], ...job._writes(id, link)] };
      queued = { set: { job: { queue: job._queue, id }, log_ttl: ttl }, ttl: Math.max(ttl, QUEUED_TTL) };
      ttl = Math.max(ttl, QUEUED_TTL);
    }
    let hasLog = false;
    const withdraw = async () => hasLog && await this.#withdraw().catch(() => {});
    const conflict = await retryOnMismatch(async () => {
      const plan = await (this.#reply.storesMessage ? this.#plan(question) : this.#planPending(question, state, ttl));
      const { chat, write, previous, mustWait, rejection } = plan;
      // In this order: while the log is open, only the pointer shows an earlier attempt's success.
      if (this.#reply.isNamedIn(chat.state)) return null;
      const isMet = guard === "*" ? chat.revision : String(guard ?? chat.revision) === String(chat.revision);
      if (!isMet || rejection) {
        if ((await this.#reply.log.info())?.closed) return null;
        if (isMet) throw rejection;
        return chat;
      }
      const info = await this.#reply.log.write({ set: { ...state, ...queued.set }, ttl, ifRevision: 0 })
        .then(() => null, async (error) => isMismatch(error) && await this.#reply.log.info() || Promise.reject(error));
      if (info?.closed) return null;
      if (info && !hasLog && !info.writer) await this.#countStarts(info, 1, queued);
      hasLog = true;
      if (mustWait) await previous?.end("superseded");
      if (previous && !mustWait) await supersede(previous, chat, write, (guard ?? "*") !== "*");
      else await this.#reply.chat.write({ ...write, ifRevision: chat.revision });
      return null;
    }).catch(async (error) => {
      if (!(error instanceof Unavailable || error?.outcomeUnknown)) await withdraw();
      throw error;
    });
    if (!conflict) return;
    await withdraw();
    const problem = conflict.revision ? `is at revision ${conflict.revision} now` : "does not exist";
    const message =
      `start reply ${this.#reply.log.name}: the conversation ${problem}. Nothing was stored: read it again.`;
    throw Object.assign(new Conflict(message, { code: "revision_mismatch" }), { revision: conflict.revision });
  }

  /**
   * The dry run of the question also reads the conversation.
   * @param {Question} question @returns {Promise<Plan>}
   */
  async #plan(question) {
    const write = { ...question, set: { ...question.set, reply: this.#reply.id } };
    try {
      const { info, limit } = await this.#reply.chat._dryRun(encodeAll(write.append ?? []), write);
      const chat = { revision: 0, epoch: 0, nextIndex: 0, ...info, state: info?.state ?? {} };
      const current = pointerOf(chat.state);
      const previous = current && current !== this.#reply.id ? this.#reply.sibling(current) : undefined;
      if (previous && limit) await checkPartial(previous, write, chat);
      return { chat, write, previous };
    } catch (rejection) {
      if (!(rejection instanceof RaftdError) || rejection instanceof Unavailable) throw rejection;
      return { chat: await this.#reply.head(), write, rejection };
    }
  }

  /**
   * Like `#plan`, for a conversation that a framework stores.
   * @param {Question} question @param {Record<string, unknown>} state @param {number} ttl @returns {Promise<Plan>}
   */
  async #planPending(question, state, ttl) {
    const chat = await this.#reply.head();
    if (this.#reply.isNamedIn(chat.state)) return { chat, write: question };
    const current = pointerOf(chat.state);
    const mustWait = await this.#isDeciding(current);
    const changes = await this.#withPendingTtl(question, chat, mustWait || Boolean(state.keep_partial), ttl);
    const next = { id: this.#reply.id, after: current, count: waitingCount(chat.state) };
    const write = mustWait
      ? { ...changes, set: { ...changes.set, next } }
      : { ...changes, set: { ...changes.set, reply: this.#reply.id }, unset: ["next"] };
    const id = mustWait ? waitingOf(chat.state) : current;
    if (!id) return { chat, write, mustWait };
    const rejection = await this.#reply.chat._dryRun([], write).then(() => undefined, (error) => error);
    return { chat, write, previous: this.#reply.sibling(id), mustWait, rejection };
  }

  /**
   * Whether that reply is open and carries out a decision, so that a new one waits for its end.
   * @param {string | undefined} current
   */
  async #isDeciding(current) {
    const info = current ? await this.#reply.sibling(current).log.info() : null;
    return Boolean(info && !info.closed && ["decides", "decided"].some((name) => name in (info.state ?? {})));
  }

  /** Deletes the log after a rejected start, unless another start relies on it. */
  async #withdraw() {
    await retryOnMismatch(async () => {
      const info = await this.#reply.log.info();
      if (info && !info.closed && !await this.#reply.isStarted()) await this.#countStarts(info, -1);
    });
  }

  /** @param {SessionInfo} info @param {number} change @param {import("../logs/entries.js").Changes} more */
  async #countStarts(info, change, more = {}) {
    const starts = (info.state?.starts ?? 1) + change;
    const ifRevision = info.revision ?? 0;
    await (starts > 0
      ? this.#reply.log.write({ ...more, set: { ...more.set, starts }, ifRevision })
      : this.#reply.log._delete({ ifRevision }));
  }

  /**
   * @param {Question} question @param {Transcript} chat @param {boolean} needsTtl
   * @param {number} replyTtl @returns {Promise<Question>}
   */
  async #withPendingTtl({ keys, ttl, truncate }, chat, needsTtl, replyTtl) {
    const hasEntries = chat.entries.length > 0;
    if (!hasEntries && !needsTtl) return { keys, ttl: pointerTtl(0, replyTtl) };
    if (ttl === undefined) ttl = this.#reply.adapterTtl ?? chat.state.pending_ttl ?? await this.#conversationTtl();
    const seconds = ttl === null ? null : Number(ttl);
    return { keys, truncate, set: { pending_ttl: seconds }, ttl: pointerTtl(hasEntries ? seconds : 0, replyTtl) };
  }

  async #conversationTtl() {
    try {
      return (await this.#reply.chat._sibling(this.#reply.conversation).info())?.ttl ?? null;
    } catch (error) {
      // The token may be for the replies alone.
      if (error instanceof Forbidden) return null;
      throw error;
    }
  }
}

/**
 * Throws if the write would exceed the conversation's size once `previous` has left its partial message there.
 * @param {ReplyLog} previous @param {Question} write @param {Head} chat
 */
async function checkPartial(previous, write, chat) {
  const keepsPartial = (write.truncate ?? Infinity) > chat.nextIndex &&
    (await previous.log.info())?.state?.keep_partial;
  const partial = keepsPartial && await previous.message({ status: "superseded", reason: null });
  if (!partial) return;
  const error = await previous.chat._dryRun([partial, ...encodeAll(write.append ?? [])], write).catch((error) => error);
  if (error.code !== "log_too_large") return;
  // One that does not fit by itself is dropped.
  if (await previous.chat._dryRun([partial], { unset: ["reply"] }).catch(() => false)) throw error;
}

/**
 * Ends the previous reply, and sends the write. Throws Conflict if anything else has changed the conversation.
 * @param {ReplyLog} previous @param {Head} chat @param {Question} write @param {boolean} isConditional
 */
async function supersede(previous, chat, write, isConditional) {
  const send = (/** @type {Integer} */ ifRevision, /** @type {Claim=} */ lease) =>
    previous.chat.write({ ...write, ifRevision, lease });
  if (isConditional && (await previous.head()).revision !== chat.revision) return await send(chat.revision);
  const { info, leaseToken } = await previous.log._stopAt(closeReason("superseded"), "*");
  const { keep_partial: keepsPartial, leases, log_ttl: ttl = info?.ttl } = info?.state ?? {};
  if (previous.storesMessage && info?.closed?.stopped && !keepsPartial && !leases && leaseToken !== undefined) {
    // There is nothing to store, so one write moves the pointer and fences the job.
    if (ttl !== info.ttl) await previous.log.write({ ttl, ifExists: true });
    const ending = { "End-Lease": `${segment(previous.log.name)};${leaseToken}` };
    try {
      return await send(chat.revision, leaseToken ? { _guard: (write) => write(ending) } : undefined);
    } catch (error) {
      if (!(isMismatch(error) || error instanceof LeaseLost)) throw error;
    }
  }
  await previous.settle(info);
  const after = await previous.head();
  const added = after.nextIndex - chat.nextIndex;
  const hasSameEntries = after.epoch === chat.epoch &&
    (added === 0 || (added === 1 && after.entries[0]?.id === previous.id));
  const hasSameState = stringify(after.state) === stringify({ ...chat.state, reply: undefined });
  return await send(hasSameEntries && hasSameState ? after.revision : chat.revision);
}
