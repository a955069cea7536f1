// What a queue does to the reply of a job.

import { Forbidden, InvalidRequest, RaftdError } from "./errors.js";
import { pointerLogOf, ReplyLog } from "./reply-log.js";
import { Session } from "./session.js";

export class QueuedReply {
  #open;

  /**
   * @param {import("./transport.js").Transport} transport @param {string} queue
   * @param {{ id: string, reply: { conversation: string, id: string, framework: boolean } }} job
   *   From a response of the queue's routes.
   */
  constructor(transport, queue, { reply: { conversation, id, framework } }) {
    const chat = framework ? pointerLogOf(conversation) : conversation;
    this.#open = () => new ReplyLog(transport, new Session(transport, chat), conversation, id);
  }

  /**
   * Precedes each attempt at a job that an operator has retried. Its errors count as the handler's.
   * @param {import("./lease.js").Lease} lease
   */
  async reopen(lease) {
    await this.#open().isStarted();
  }

  /** Tells the readers that the job will run again. */
  async retrying() {
    await this.#open().isStarted();
  }

  /**
   * Follows the setting aside of the job.
   * @param {string} publicReason
   */
  async fail(publicReason) {
    await this.#end("failed", publicReason);
  }

  /** Follows the cancellation of the job. */
  async cancel() {
    await this.#end("stopped", "its job was cancelled");
  }

  /**
   * If this step is lost, the readers fail the reply after its timeout.
   * @param {import("./reply-log.js").ReplyStatus} status @param {string} reason
   */
  async #end(status, reason) {
    try {
      await this.#open().end(status, reason);
    } catch (error) {
      // The token may be for the queue alone, and a damaged record may have an invalid name.
      if (error instanceof RaftdError && !(error instanceof Forbidden || error instanceof InvalidRequest)) throw error;
    }
  }
}
