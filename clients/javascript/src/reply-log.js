// The steps of a reply that any process may take, and repeat after a crash. The layout is that of Python's `_replies.py`.
//
// Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
// that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
// log is closed or gone. If a reply waits for this one, the same write moves the pointer to it.

import { checkCapacity, growthOf, sizeOf } from "./capacity.js";
import { isMismatch, retryOnMismatch } from "./conversation.js";
import { encodeEntry } from "./entries.js";
import { Conflict, Forbidden, InvalidRequest, LogClosed, LogHasWriter, ReplyError, Unavailable } from "./errors.js";
import { stringify } from "./json.js";
import { nextHolder } from "./lease.js";
import { partialEntry, pointerTtl, settling, waitingCount, waitingOf } from "./pending.js";
import { Layout } from "./queue-layout.js";
import { closeReason, isUnattended, messageOf, outcomeOf, timeoutOf } from "./reply-outcomes.js";
import { IMPOSSIBLE_REVISION } from "./reply-pieces.js";
import { uniqueId } from "./runtime.js";
import { segment } from "./wire.js";

/** @typedef {"open" | "complete" | "stopped" | "superseded" | "failed" | "gone"} ReplyStatus */
/** @typedef {{ status: ReplyStatus, reason: string | null }} Outcome */
/** @typedef {import("./entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("./session.js").Session} Session */
/** @typedef {import("./session.js").SessionInfo} SessionInfo */
/** @typedef {import("./session.js").Transcript} Transcript */
/** @typedef {import("./wire.js").Integer} Integer */

/** Follows a conversation's name in the names of its replies. An escaped id never contains it. */
export const ATTACHED = "/@raftd/";
export const OVERDUE = "no job has worked on it";
/** The least TTL of an open reply's log if it has a job, which may wait behind a backlog. */
export const QUEUED_TTL = 86400;

export class ReplyLog {
  #transport;
  #conversation;
  #adapterTtl;

  /**
   * @param {import("./transport.js").Transport} transport
   * @param {Session} chat Holds the pointer. It is the log named `conversation`, unless a framework owns that.
   * @param {string} conversation @param {string} id @param {number} [adapterTtl]
   */
  constructor(transport, chat, conversation, id, adapterTtl) {
    this.#transport = transport;
    this.#conversation = conversation;
    this.#adapterTtl = adapterTtl;
    this.chat = chat;
    this.id = id;
    /** @type {Session} */
    this.log = chat._sibling(`${pointerLogOf(conversation)}/${id}`);
    /** @type {boolean} */
    this.storesMessage = chat.name === conversation;
  }

  /**
   * @param {import("./reply.js").Question} question @param {Record<string, unknown>} state @param {number} ttl
   * @param {Integer | "*" | undefined} guard @param {import("./queue-layout.js").NewJob | null} [job]
   */
  async start(question, state, ttl, guard, job) {
    /** @type {import("./entries.js").Changes} */
    let queued = {};
    if (job) {
      // The cluster sees it only when the reply ends, where a rejection would block the conversation.
      if (!(ttl >= 1)) throw new RangeError(`logTtl must be at least 1, not ${ttl}`);
      const id = job._id ?? this.log.name;
      const link = { conversation: this.#conversation, id: this.id, framework: !this.storesMessage };
      question = { ...question, keys: [...question.keys ?? [], ...job._writes(id, link)] };
      queued = { set: { job: { queue: job._layout.name, id }, log_ttl: ttl }, ttl: Math.max(ttl, QUEUED_TTL) };
      ttl = Math.max(ttl, QUEUED_TTL);
    }
    let hasLog = false;
    const withdraw = async () => hasLog && await this.#withdraw().catch(() => {});
    const conflict = await retryOnMismatch(async () => {
      const chat = await this.#head();
      // In this order: while the log is open, only the pointer shows an earlier attempt's success.
      const info = await this.log.info();
      if (this.#isNamedIn(chat.state) || info?.closed) return null;
      if (guard === "*" ? !chat.revision : String(guard ?? chat.revision) !== String(chat.revision)) return chat;
      const current = pointerOf(chat.state);
      const mustWait = await this.#isDeciding(current);
      const needsTtl = mustWait || Boolean(state.keep_partial);
      const changes = this.storesMessage ? question : await this.#withPendingTtl(question, chat, needsTtl, ttl);
      const next = { id: this.id, after: current, count: waitingCount(chat.state) };
      const write = mustWait
        ? { ...changes, set: { ...changes.set, next } }
        : { ...changes, set: { ...changes.set, reply: this.id }, ...!this.storesMessage && { unset: ["next"] } };
      const previous = mustWait ? waitingOf(chat.state) : current;
      if (previous) await this.#sibling(previous).#checkSuccessor(write, chat);
      if (!info) await this.log.write({ set: { ...state, ...queued.set }, ttl, ifRevision: 0 });
      else if (!hasLog && !info.writer) await this.#countStarts(info, 1, queued);
      hasLog = true;
      if (mustWait && previous) await this.#sibling(previous).end("superseded");
      const ifRevision = mustWait ? chat.revision : await this.#supersede(chat, (guard ?? "*") !== "*");
      await this.chat.write({ ...write, ifRevision });
      return null;
    }).catch(async (error) => {
      if (!(error instanceof Unavailable || error?.outcomeUnknown)) await withdraw();
      throw error;
    });
    if (!conflict) return;
    await withdraw();
    const problem = conflict.revision ? `is at revision ${conflict.revision} now` : "does not exist";
    const message = `start reply ${this.log.name}: the conversation ${problem}. Nothing was stored: read it again.`;
    throw Object.assign(new Conflict(message, { code: "revision_mismatch" }), { revision: conflict.revision });
  }

  /**
   * Whether that reply is open and carries out a decision, so that a new one waits for its end.
   * @param {string | undefined} current
   */
  async #isDeciding(current) {
    const info = current && !this.storesMessage ? await this.#sibling(current).log.info() : null;
    return Boolean(info && !info.closed && ["decides", "decided"].some((name) => name in (info.state ?? {})));
  }

  /**
   * Changes nothing, and throws what the write would after this reply is superseded, except for its condition.
   * @param {import("./reply.js").Question} write @param {Transcript} chat
   */
  async #checkSuccessor(write, chat) {
    await this.chat.write({ ...write, ifRevision: IMPOSSIBLE_REVISION })
      .catch((error) => isMismatch(error) || Promise.reject(error));
    // Nodes check the state's size before they look for the stage.
    const staged = { id: await uniqueId(), count: 0 };
    await this.chat._writeEncoded([], { set: write.set, unset: write.unset }, { staged })
      .catch((error) => error instanceof Conflict || Promise.reject(error));
    let growth = await growthOf(this.chat, write, chat);
    const keepsPartial = (write.truncate ?? Infinity) > chat.nextIndex && (await this.log.info())?.state?.keep_partial;
    const partial = keepsPartial && await this.#message({ status: "superseded", reason: null });
    if (partial) {
      const size = sizeOf([partial]);
      // One that does not fit is dropped.
      growth += await checkCapacity(this.chat, size).then(() => size, () => 0);
    }
    await checkCapacity(this.chat, growth);
  }

  /** @param {string} id */
  #sibling(id) {
    return new ReplyLog(this.#transport, this.chat, this.#conversation, id);
  }

  /** Deletes the log after a rejected start, unless another start relies on it. */
  async #withdraw() {
    await retryOnMismatch(async () => {
      const info = await this.log.info();
      if (info && !info.closed && !await this.isStarted()) await this.#countStarts(info, -1);
    });
  }

  /** @param {SessionInfo} info @param {number} change @param {import("./entries.js").Changes} more */
  async #countStarts(info, change, more = {}) {
    const starts = (info.state?.starts ?? 1) + change;
    const ifRevision = info.revision ?? 0;
    await (starts > 0
      ? this.log.write({ ...more, set: { ...more.set, starts }, ifRevision })
      : this.log.delete({ ifRevision }));
  }

  /**
   * @param {import("./reply.js").Question} question @param {Transcript} chat @param {boolean} needsTtl
   * @param {number} replyTtl @returns {Promise<import("./reply.js").Question>}
   */
  async #withPendingTtl({ keys, ttl, truncate }, chat, needsTtl, replyTtl) {
    const hasEntries = chat.entries.length > 0;
    if (!hasEntries && !needsTtl) return { keys, ttl: pointerTtl(0, replyTtl) };
    if (ttl === undefined) ttl = this.#adapterTtl ?? chat.state.pending_ttl ?? await this.#conversationTtl();
    const seconds = ttl === null ? null : Number(ttl);
    return { keys, truncate, set: { pending_ttl: seconds }, ttl: pointerTtl(hasEntries ? seconds : 0, replyTtl) };
  }

  async #conversationTtl() {
    try {
      return (await this.chat._sibling(this.#conversation).info())?.ttl ?? null;
    } catch (error) {
      // The token may be for the replies alone.
      if (error instanceof Forbidden) return null;
      throw error;
    }
  }

  /**
   * Ends the previous reply. Returns the conversation's revision, if nothing but that has changed it.
   * @param {Transcript} chat @param {boolean} isConditional
   */
  async #supersede(chat, isConditional) {
    const id = pointerOf(chat.state);
    if (!id) return chat.revision;
    const before = await this.#head();
    if (isConditional && before.revision !== chat.revision) return chat.revision;
    const previous = this.#sibling(id);
    if (pointerOf(before.state) === id) await previous.log._stopAt(closeReason("superseded"), "*");
    await previous.settle(await previous.log.info());
    const after = await this.#head();
    const added = after.nextIndex - chat.nextIndex;
    const hasSameEntries = after.epoch === chat.epoch && (added === 0 || (added === 1 && after.entries[0]?.id === id));
    const hasSameState = stringify(after.state) === stringify({ ...chat.state, reply: undefined });
    return hasSameEntries && hasSameState ? after.revision : chat.revision;
  }

  /**
   * Stops an open reply, if its log is at `revision`, and settles it.
   * @param {ReplyStatus} status @param {string | null} [reason] @param {Integer} [revision]
   */
  async end(status, reason, revision) {
    const { state } = await this.#head();
    if (this.#isNamedIn(state)) await this.log._stopAt(closeReason(status, reason), revision ?? "*");
    const info = await this.log.info();
    if (info?.closed && !this.storesMessage && waitingOf(state) === this.id) await this.#release(info);
    return await this.settle(info);
  }

  /**
   * Settles a reply that has ended, and fails one that has had no job for too long.
   * @param {SessionInfo | null} info @param {number} waited How long the caller has seen it without a job.
   * @returns {Promise<Outcome>}
   */
  async review(info, waited = 0) {
    if (!info || !isUnattended(info)) return await this.settle(info);
    // On the cluster's clock, and up to 30 s too low.
    const idle = (info.ttl ?? 0) - (info.expiresIn ?? 0);
    const isOverdue = Math.max(waited, idle) >= timeoutOf(info) && !await this.hasQueuedJob(info);
    const predecessor = isOverdue && await this.predecessor();
    if (isOverdue && !predecessor) return await this.end("failed", OVERDUE, info.revision);
    // The timeout of a waiting reply begins with its turn. A token that can only read leaves the writes to others.
    if (predecessor) {
      await predecessor.review(await predecessor.log.info())
        .catch((error) => error instanceof Forbidden || Promise.reject(error));
    }
    return await this.settle(info);
  }

  /** The reply for which this one waits. */
  async predecessor() {
    const state = this.storesMessage ? null : (await this.chat.info())?.state;
    return state && waitingOf(state) === this.id ? this.#sibling(state.reply) : null;
  }

  /**
   * Whether its job is waiting, delayed or running. A token that cannot tell leaves the decision to others.
   * @param {SessionInfo} info
   */
  async hasQueuedJob(info) {
    const job = info.state?.job;
    if (!job) return false;
    const { jobs, failed } = new Layout(job.queue);
    try {
      return Boolean(await this.findKey(jobs + job.id)) && !await this.findKey(failed + job.id);
    } catch (error) {
      if (error instanceof Forbidden) return true;
      throw error;
    }
  }

  /** @param {string} name */
  findKey(name) {
    const request = { subject: `get ${name}`, path: `/v1/kv/${segment(name)}` };
    return this.#transport.find({ ...request, expects: "bytes", about: { kind: "key", name } });
  }

  /**
   * Once the log is closed or gone: fences its job, stores the message, and removes the pointer.
   * @param {SessionInfo | null} seen @returns {Promise<Outcome>}
   */
  async settle(seen) {
    if (seen && !seen.closed) return outcomeOf(seen);
    return await retryOnMismatch(async () => {
      const chat = await this.#head();
      // Again, since the log may have been created after the caller's read and before the pointer.
      const info = chat.revision ? await this.log.info() : null;
      const isDue = pointerOf(chat.state) === this.id && (!info || info.closed);
      return isDue ? await this.#store(info, chat) : outcomeOf(info);
    });
  }

  /** Whether it is the current reply, or waits for that. */
  async isStarted() {
    return this.#isNamedIn((await this.#head()).state);
  }

  /** @param {Record<string, any>} state */
  #isNamedIn(state) {
    return pointerOf(state) === this.id || (!this.storesMessage && waitingOf(state) === this.id);
  }

  /** @param {SessionInfo | null} info @param {Transcript} chat */
  async #store(info, chat) {
    let outcome = outcomeOf(info);
    const state = info?.state ?? {};
    info &&= await this.#release(info);
    const isKept = outcome.status === "complete" ? this.storesMessage : state.keep_partial && !state.rejected;
    const message = isKept && await this.#message(outcome);
    if (message) {
      try {
        await this.#removePointer(chat, [message], info);
        return outcome;
      } catch (error) {
        const isFinal = error instanceof InvalidRequest || error instanceof LogClosed || error instanceof LogHasWriter;
        if (!isFinal || error.outcomeUnknown) throw error;
        // A pointer that stayed would block every later reply.
        const set = { rejected: `the conversation rejected the message (${error.code})` };
        await this.log.write({ set, ifExists: true }).catch((error) => isMismatch(error) || Promise.reject(error));
        outcome = outcomeOf(await this.log.info());
      }
    }
    await this.#removePointer(chat, [], info);
    return outcome;
  }

  /**
   * Gives a closed log its final TTL, and fences the job of an incomplete reply.
   * @param {SessionInfo} info
   */
  async #release(info) {
    const ttl = info.state?.log_ttl ?? info.ttl;
    if (ttl !== info.ttl) await this.log.write({ ttl, ifExists: true });
    if (outcomeOf(info).status !== "complete") await this.#fence(info.state?.leases ?? []);
    return { ...info, ttl };
  }

  /** @param {Outcome} outcome @returns {Promise<EncodedEntry | null>} */
  async #message(outcome) {
    const contents = await this.log.read({ emptyIfAbsent: false });
    if (!contents) return null;
    const data = messageOf(outcome, contents.entries);
    if (!this.storesMessage) {
      return data.content.trim() ? encodeEntry(await partialEntry(this.id, data, "encrypted" in contents.state)) : null;
    }
    try {
      return encodeEntry({ id: this.id, data });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
    }
    // Python can nest a message more deeply than `JSON.stringify` can, so its stored text is copied.
    const path = `/v1/sessions/${segment(this.log.name)}/entries/latest`;
    const { json } = await this.#transport.call({
      subject: `read reply ${this.log.name}`,
      path,
      expects: ["data_text"],
    });
    return { id: this.id, text: json.data_text, values: 1, isStrict: false };
  }

  /** @param {Transcript} chat @param {EncodedEntry[]} messages @param {SessionInfo | null} info */
  async #removePointer(chat, messages, info) {
    const ifRevision = chat.revision;
    if (this.storesMessage) return await this.chat._writeEncoded(messages, { unset: ["reply"], ifRevision });
    const waiting = waitingOf(chat.state);
    const mayReopen = outcomeOf(info).status === "failed" && Boolean(info?.state?.job);
    const changes = waiting && await this.#sibling(waiting).#restartTimeout()
      ? { set: { reply: waiting }, unset: ["next", "decisions"] }
      : settling(chat.entries.length + messages.length > 0, chat.state, info?.ttl ?? 0, mayReopen);
    // A partial text precedes the questions that have waited for its reply.
    const last = messages.length && waitingCount(chat.state);
    const later = last ? (await this.chat.read({ last })).entries.map(({ data }) => encodeEntry({ data })) : [];
    const truncate = last ? chat.nextIndex - last : undefined;
    return await this.chat._writeEncoded([...messages, ...later], { ...changes, truncate, ifRevision });
  }

  /** Returns whether the reply is open. */
  async #restartTimeout() {
    const info = await this.log.info();
    if (info && isUnattended(info)) await this.log.write({ ttl: info.ttl, ifExists: true });
    return Boolean(info && !info.closed);
  }

  /** @param {[string, Integer][]} held */
  async #fence(held) {
    const writer = await nextHolder(this.#transport, this.log.name, {});
    for (const [name, token] of writer ? [...held, [writer.lease, writer.token]] : held) {
      const request = { subject: `release lease ${name}`, path: `/v1/leases/${segment(String(name))}` };
      await this.#transport.write({ ...request, method: "DELETE", expects: ["deleted"], query: { token } });
    }
  }

  #head() {
    return this.chat.read({ last: 1 });
  }
}

/** @param {string} conversation */
export const pointerLogOf = (conversation) => `${conversation}${ATTACHED}replies`;

/** @param {Record<string, any> | null | undefined} state @returns {string | undefined} */
export const pointerOf = (state) => typeof state?.reply === "string" ? state.reply : undefined;

/**
 * The text of an arbitrary error may quote a prompt or a key.
 * @param {unknown} error
 */
export function publicReason(error) {
  return error instanceof ReplyError ? error.message : error instanceof Error ? error.name : "Error";
}
