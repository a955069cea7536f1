// The steps of a reply that any process may take, and repeat after a crash. Python stores the same layout.
//
// Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
// that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
// log is closed or gone. If a reply waits for this one, the same write moves the pointer to it.

import { Forbidden, InvalidRequest, LogClosed, LogHasWriter, ReplyError } from "../base/errors.js";
import { segment } from "../core/wire.js";
import { findKey } from "../kv/keys.js";
import { nextHolder } from "../leases/lease.js";
import { pointerLogOf } from "../logs/attachments.js";
import { isMismatch, retryOnMismatch } from "../logs/conversation.js";
import { encodeEntry } from "../logs/entries.js";
import { closeReason, isUnattended, messageOf, outcomeOf, timeoutOf } from "./outcomes.js";
import { partialEntry, settling, waitingCount, waitingOf } from "./pending.js";

/** @typedef {"open" | "complete" | "stopped" | "superseded" | "failed" | "gone"} ReplyStatus */
/** @typedef {{ status: ReplyStatus, reason: string | null }} Outcome */
/** @typedef {import("../logs/entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("../logs/session.js").Session} Session */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../logs/session.js").Transcript} Transcript */
/** @typedef {import("../base/json.js").Integer} Integer */

export const OVERDUE = "no job has worked on it";

export class ReplyLog {
  #transport;

  /**
   * @param {import("../core/transport.js").Transport} transport
   * @param {Session} chat Holds the pointer. It is the log named `conversation`, unless a framework owns that.
   * @param {string} conversation @param {string} id @param {number} [adapterTtl]
   */
  constructor(transport, chat, conversation, id, adapterTtl) {
    this.#transport = transport;
    this.conversation = conversation;
    this.adapterTtl = adapterTtl;
    this.chat = chat;
    this.id = id;
    /** @type {Session} */
    this.log = chat._sibling(`${pointerLogOf(conversation)}/${id}`);
    /** @type {boolean} */
    this.storesMessage = chat.name === conversation;
  }

  /** @param {string} id @returns {ReplyLog} */
  sibling(id) {
    return new ReplyLog(this.#transport, this.chat, this.conversation, id);
  }

  /**
   * Stops an open reply, if its log is at `revision`, and settles it.
   * @param {ReplyStatus} status @param {string | null} [reason] @param {Integer} [revision]
   */
  async end(status, reason, revision) {
    const { state } = await this.head();
    const stopped = this.isNamedIn(state) && await this.log._stopAt(closeReason(status, reason), revision ?? "*");
    const info = stopped ? stopped.info : await this.log.info();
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
    return state && waitingOf(state) === this.id ? this.sibling(state.reply) : null;
  }

  /**
   * Whether its job is waiting, delayed or running. A token that cannot tell leaves the decision to others.
   * @param {SessionInfo} info
   */
  async hasQueuedJob(info) {
    const job = info.state?.job;
    if (!job) return false;
    const find = (/** @type {string} */ kind) => findKey(this.#transport, `queues/${job.queue}/${kind}/${job.id}`);
    try {
      return Boolean(await find("jobs")) && !await find("failed");
    } catch (error) {
      if (error instanceof Forbidden) return true;
      throw error;
    }
  }

  /**
   * Once the log is closed or gone: fences its job, stores the message, and removes the pointer.
   * @param {SessionInfo | null} seen @returns {Promise<Outcome>}
   */
  async settle(seen) {
    if (seen && !seen.closed) return outcomeOf(seen);
    return await retryOnMismatch(async () => {
      const chat = await this.head();
      // Again, since the log may have been created after the caller's read and before the pointer.
      const info = chat.revision ? await this.log.info() : null;
      const isDue = pointerOf(chat.state) === this.id && (!info || info.closed);
      return isDue ? await this.#store(info, chat) : outcomeOf(info);
    });
  }

  /** Whether it is the current reply, or waits for that. */
  async isStarted() {
    return this.isNamedIn((await this.head()).state);
  }

  /** @param {Record<string, any>} state */
  isNamedIn(state) {
    return pointerOf(state) === this.id || (!this.storesMessage && waitingOf(state) === this.id);
  }

  /** @param {SessionInfo | null} info @param {Transcript} chat */
  async #store(info, chat) {
    let outcome = outcomeOf(info);
    const state = info?.state ?? {};
    info &&= await this.#release(info);
    const isKept = outcome.status === "complete" ? this.storesMessage : state.keep_partial && !state.rejected;
    const message = isKept && await this.message(outcome);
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
  async message(outcome) {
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
    const changes = waiting && await this.sibling(waiting).#restartTimeout()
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

  head() {
    return this.chat.read({ last: 1 });
  }
}

/** @param {Record<string, any> | null | undefined} state @returns {string | undefined} */
export const pointerOf = (state) => typeof state?.reply === "string" ? state.reply : undefined;

/**
 * The text of an arbitrary error may quote a prompt or a key.
 * @param {unknown} error
 */
export function publicReason(error) {
  return error instanceof ReplyError ? error.message : error instanceof Error ? error.name : "Error";
}
