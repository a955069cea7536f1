// Decides whether a failed reply may open again. The Python client stores the same record of a failure.

import { stringify } from "../base/json.js";
import { findKey } from "../kv/keys.js";
import { pointerLogOf } from "../logs/attachments.js";
import { infoOf } from "../logs/summary.js";
import { pointerOf } from "./log.js";
import { outcomeOf } from "./outcomes.js";

/** @typedef {import("../logs/entries.js").Entry} Entry */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../logs/session.js").Transcript} Transcript */
/** @typedef {import("../base/json.js").Integer} Integer */

const RECORD_TTL = 30 * 86400;
/** More than the reply itself and the records of an adapter. */
const NEWEST_LOGS = 8;

export class Failure {
  #transport;
  #reply;
  #job;
  #conversation;
  #holder;

  /**
   * @param {import("../core/transport.js").Transport} transport @param {import("./log.js").ReplyLog} reply
   * @param {string} conversation @param {{ queue: string, id: string }} job
   */
  constructor(transport, reply, conversation, job) {
    this.#transport = transport;
    this.#reply = reply;
    this.#job = job;
    this.#conversation = reply.chat._sibling(conversation);
    this.#holder = reply.chat._sibling(pointerLogOf(conversation));
  }

  /**
   * The state of the reopened reply, or null.
   * @param {SessionInfo | null} failed Its closed log. @param {Transcript} chat The pointer's last entry.
   * @returns {Promise<Record<string, any> | null>}
   */
  async state(failed, chat) {
    if (!chat.revision || pointerOf(chat.state)) return null;
    const { id, storesMessage } = this.#reply;
    const holder = await this.#holder.read();
    const conversation = storesMessage ? chat : await this.#conversation.read({ last: 1 });
    const record = typeof holder.state.reply === "object" && holder.state.reply;
    const defaults = { timeout: 60, keep_partial: this.partialIndex(chat) !== undefined, log_ttl: 3600 };
    const state = { ...defaults, ...failed ? failed.state : record?.id === id && record.state };
    const asker = holder.entries.filter(({ data }) => !data.is_partial).at(-1)?.data.reply;
    if (asker === id && !("mark" in state)) return state;
    const since = await this.#since(failed);
    if (record && holder.revision > since) {
      return record.id === id && stringify(record.end) === stringify(endOf(conversation)) ? state : null;
    }
    if (conversation.epoch > since || (await this.#newer(since)).length > 0) return null;
    const others = [...conversation.entries, ...chat.entries].filter((entry) => !this.#isPartial(entry));
    const failedAt = failed?.changedAt;
    if (failedAt) return others.every(({ timestamp }) => timestamp <= failedAt) ? state : null;
    // Nothing shows to which reply a framework's last turn belongs.
    return !storesMessage || others.some(mayBeAnswer) ? null : state;
  }

  /**
   * Returns the new revision of `chat`. Throws Conflict if that of a framework has changed.
   * @param {Record<string, any>} state @param {Transcript} chat
   */
  async record(state, chat) {
    const { id, storesMessage } = this.#reply;
    const conversation = storesMessage ? chat : await this.#conversation.read({ last: 1 });
    // The log of a framework's pointer must outlive that of the reply.
    const ttl = Math.max(Math.min(RECORD_TTL, (await this.#conversation.info())?.ttl ?? RECORD_TTL), state.log_ttl);
    const set = { reply: { id, state, end: endOf(conversation) } };
    if (storesMessage) return await this.#holder.write({ set, ttl }).then(() => chat.revision);
    const changes = { set, ttl: chat.entries.length > 0 ? undefined : ttl, ifRevision: chat.revision };
    return (await this.#holder.write(changes)).revision;
  }

  /**
   * Whether a later reply has completed, and so has had the question.
   * @param {SessionInfo | null} failed
   */
  async isAnswered(failed) {
    const newer = await this.#newer(await this.#since(failed));
    // A decision can end after the start of a reply that waits for it.
    return newer.some((log) => outcomeOf(log).status === "complete" && !(log.state?.decides || log.state?.decided));
  }

  /**
   * Of the text that `keepPartial` has stored.
   * @param {Transcript} chat
   */
  partialIndex(chat) {
    return chat.entries.find((entry) => this.#isPartial(entry))?.index;
  }

  /** @param {Entry} entry */
  #isPartial({ id, data }) {
    if (this.#reply.storesMessage) return id === this.#reply.id && data?.status === "failed";
    return Boolean(data?.is_partial) && data.reply === this.#reply.id;
  }

  /**
   * The revision of the failure, or else of the write that stored the question and the job.
   * @param {SessionInfo | null} failed @returns {Promise<Integer>}
   */
  async #since(failed) {
    const key = `queues/${this.#job.queue}/jobs/${this.#job.id}`;
    return (failed ?? await findKey(this.#transport, key))?.revision ?? 0;
  }

  /** @param {Integer} since @returns {Promise<SessionInfo[]>} */
  async #newer(since) {
    const prefix = `${this.#holder.name}/`;
    const query = { prefix, order: "changed", detail: true, state: true, limit: NEWEST_LOGS };
    const request = { subject: `list sessions ${prefix}*`, path: "/v1/sessions", query, expects: ["sessions"] };
    /** @type {any[]} */
    const logs = (await this.#transport.call(request)).json.sessions;
    const others = logs.filter(({ name }) => name !== this.#reply.log.name && !name.startsWith(`${prefix}@`));
    return others.map(infoOf).filter(({ revision }) => revision > since);
  }
}

/** @param {Transcript} log */
const endOf = (log) => [log.epoch, log.nextIndex];

/**
 * A reply stores any message with its id.
 * @param {Entry} entry
 */
const mayBeAnswer = ({ id, data }) => data?.role === "assistant" || (id !== undefined && data?.role !== "user");
