// Passes the pieces of a reply to its writer in order, except those that cannot be stored.

import { encodeEntry } from "../logs/entries.js";
import { isTooLarge } from "../logs/staging.js";

/** @typedef {import("../logs/entries.js").EncodedEntry} EncodedEntry */

/** A piece up to this size is assumed to fit one write. */
const UNCHECKED_BYTES = 32 << 10;
const utf8 = new TextEncoder();

export class Pieces {
  #log;
  #checkedBytes = UNCHECKED_BYTES;
  /** @type {Promise<unknown>} Resolves once the last piece is queued or rejected. */
  #last = Promise.resolve();

  /** @param {import("../logs/session.js").Session} log @param {import("../logs/writer.js").Writer} writer */
  constructor(log, writer) {
    this.#log = log;
    this.writer = writer;
  }

  /** @param {unknown} data */
  async write(data) {
    const entry = encodeEntry({ data });
    const checked = this.#last.then(() => this.#checkSize(entry));
    const written = checked.then(() => this.writer._add(entry));
    this.#last = checked.catch(() => {});
    await written;
  }

  /**
   * Waits until all pieces are durable, including those that the job did not await.
   * @param {import("../logs/entries.js").NewEntry} [message] Follows them.
   */
  async flush(message) {
    await this.#last;
    if (message) await this.writer._add(encodeEntry(message));
    await this.writer.flush();
  }

  /**
   * Throws InvalidRequest above --max-append-size.
   * @param {EncodedEntry} entry
   */
  async #checkSize(entry) {
    const bytes = utf8.encode(entry.text).length;
    if (bytes <= this.#checkedBytes) return;
    try {
      await this.#log._dryRun([entry], { signal: this.writer.signal });
    } catch (error) {
      if (isTooLarge(error)) throw error;
    }
    this.#checkedBytes = bytes;
  }
}
