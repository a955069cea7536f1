// What a queue does to the reply of a job.

import { Conflict, Forbidden, InvalidRequest, RaftdError, ReplyError } from "../base/errors.js";
import { pointerLogOf } from "../logs/attachments.js";
import { isMismatch, retryOnMismatch } from "../logs/conversation.js";
import { Session } from "../logs/session.js";
import { Failure } from "./failure.js";
import { ReplyLog } from "./log.js";
import { closeReason, endedError, outcomeOf } from "./outcomes.js";
import { Replies } from "./reply.js";
import { QUEUED_TTL, Start } from "./start.js";

const BUSY = "the conversation has another open reply. Retry the job after its end, or cancel it.";
const OUTDATED = "the conversation was deleted, or may have changed since the reply failed. Cancel the job.";

/** If `fail` or `cancel` is lost, the readers fail the reply after its timeout. */
export class QueuedReply {
  #job;
  #replies;
  #reply;
  #failure;

  /**
   * @param {import("../core/transport.js").Transport} transport @param {string} queue
   * @param {{ id: string, reply: { conversation: string, id: string, framework: boolean } }} job
   *   From a response of the queue's routes.
   */
  constructor(transport, queue, job) {
    const { conversation, id, framework } = job.reply;
    const chat = new Session(transport, framework ? pointerLogOf(conversation) : conversation, Replies);
    this.#job = { queue, id: job.id };
    this.#replies = new Replies(transport, chat, conversation);
    this.#reply = new ReplyLog(transport, chat, conversation, id);
    this.#failure = new Failure(transport, this.#reply, conversation, this.#job);
  }

  /**
   * Precedes each attempt at a job that an operator has retried. Throws ReplyEnded if its question needs no answer any
   * more, and ReplyError if it must not get one.
   * @param {import("../leases/lease.js").Lease} lease
   */
  async reopen(lease) {
    await retryOnMismatch(() => this.#reopen(lease));
  }

  /** Tells the readers that the job will run again. */
  async retrying() {
    const { log } = this.#reply;
    await ifAllowed(async () => {
      const info = await log.info();
      if (info && !info.closed && !info.state?.retrying) await log.write({ set: { retrying: true }, ifExists: true });
    });
  }

  /**
   * Follows the setting aside of the job.
   * @param {string} publicReason
   */
  async fail(publicReason) {
    await ifAllowed(() => retryOnMismatch(() => this.#fail(publicReason)));
  }

  /** Follows the cancellation of the job. */
  async cancel() {
    await ifAllowed(() => this.#reply.end("stopped", "its job was cancelled"));
  }

  /** @param {string} reason */
  async #fail(reason) {
    const reply = this.#reply;
    // The log is read before the job, since the worker of a retried job changes its revision.
    const seen = await reply.log.info();
    if (!seen || seen.state?.job?.queue !== this.#job.queue || seen.state.job.id !== this.#job.id) return;
    if (!seen.closed) {
      if (await reply.hasQueuedJob(seen)) return;
      const close = { reason: closeReason("failed", reason), stopped: true };
      await reply.log._writeEncoded([], { ifRevision: seen.revision }, { close });
    }
    await reply.end("failed", reason, seen.revision);
    const info = await reply.log.info();
    if (outcomeOf(info).status !== "failed") return;
    const chat = await reply.chat.read({ last: 1 });
    const state = await this.#failure.state(info, chat);
    if (state) await this.#failure.record(state, chat);
  }

  /**
   * A closed log cannot open, so it is replaced. With the same id and state, a framework sees a rerun.
   * @param {import("../leases/lease.js").Lease} lease
   */
  async #reopen(lease) {
    const reply = this.#reply;
    const current = await this.#replies.currentReply();
    const info = await reply.log.info();
    const outcome = outcomeOf(info);
    if (!["open", "failed", "gone"].includes(outcome.status)) throw endedError(reply.log.name, outcome);
    if (info && !info.closed && await reply.isStarted()) {
      // The new revision stops a late `fail` for an earlier attempt.
      await reply.log.write({ set: { retrying: lease.token }, ifRevision: info.revision });
      return;
    }
    if (current?.id === reply.id) {
      throw new Conflict(`reply ${reply.log.name} has ended`, { code: "revision_mismatch" });
    }
    const failed = info?.closed ? info : null;
    const chat = await reply.chat.read({ last: 1 });
    const state = await this.#failure.state(failed, chat);
    if (!state) {
      // An earlier attempt has died before it set the pointer.
      if (info && !failed) await reply.log._delete({ ifRevision: info.revision, lease });
      if (await this.#failure.isAnswered(failed)) {
        throw endedError(reply.log.name, { status: "superseded", reason: null });
      }
      throw new ReplyError(current ? BUSY : OUTDATED);
    }
    const revision = failed ? await this.#failure.record(state, chat) : chat.revision;
    if (failed) await reply.log._delete({ ifRevision: failed.revision, lease });
    for (const name of ["leases", "rejected", "starts"]) delete state[name];
    const question = { truncate: this.#failure.partialIndex(chat) };
    const ttl = Math.max(state.log_ttl, QUEUED_TTL);
    await new Start(reply).run(question, { ...state, job: this.#job, retrying: true }, ttl, revision);
  }
}

/**
 * The token may be for the queue alone, and a damaged record may have an invalid name.
 * @param {() => Promise<unknown>} action
 */
async function ifAllowed(action) {
  try {
    await action();
  } catch (error) {
    const isRejected = error instanceof Forbidden || error instanceof InvalidRequest || isMismatch(error);
    if (error instanceof RaftdError && !isRejected) throw error;
  }
}
