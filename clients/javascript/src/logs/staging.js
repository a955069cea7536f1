// An atomic write with any number of entries. Those that exceed one request are staged first.

import { Conflict, InvalidRequest } from "../base/errors.js";
import { uniqueId } from "../core/ids.js";
import { segment } from "../core/wire.js";
import { retryOnMismatch } from "./conversation.js";
import { writeBody } from "./entries.js";

/** @typedef {import("./entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("./entries.js").Written} Written */
/** @typedef {import("../core/transport.js").Transport} Transport */
/** @typedef {import("../core/transport.js").RetriedOptions & { truncate?: number }} Options */

const MAX_ENTRIES = 1000;
/** Of a part with more than one entry, in UTF-16 code units. */
const PART_LENGTH = 900_000;
/** A stage that is not discarded in this time expires by itself. */
const DISCARD_SECONDS = 0.5;

/**
 * @param {Transport} transport @param {import("./session.js").Session} log
 * @param {EncodedEntry[]} entries @param {Options} options
 * @param {(inline: EncodedEntry[], more?: object) => Promise<Written>} commit Sends the request that changes the log.
 * @returns {Promise<Written>}
 */
export async function writeAnySize(transport, log, entries, { truncate = Infinity, lease, signal }, commit) {
  if (entries.length <= MAX_ENTRIES) {
    try {
      return await commit(entries);
    } catch (error) {
      if (!isTooLarge(error) || entries.length < 2) throw error;
    }
  }
  const attempt = async () => {
    const end = (await log.info({ signal }))?.nextIndex ?? 0;
    const stage = new Stage(transport, log.name, await uniqueId(), Math.min(truncate, end));
    try {
      await stage.add(entries, { lease, signal });
      return await commit([], { staged: { id: stage.id, count: entries.length } });
    } catch (error) {
      await stage.discard();
      throw error;
    }
  };
  return await retryOnMismatch(attempt, signal, isStale);
}

/** Entries that wait, invisibly, for the write that appends them. */
class Stage {
  #transport;
  #request;
  #firstIndex;

  /** @param {Transport} transport @param {string} name @param {string} id @param {number} firstIndex */
  constructor(transport, name, id, firstIndex) {
    const path = `/v1/sessions/${segment(name)}/stage`;
    this.#transport = transport;
    this.#request = { subject: `write to session ${name}`, path };
    this.#firstIndex = firstIndex;
    this.id = id;
  }

  /** @param {EncodedEntry[]} entries @param {Options} options */
  async add(entries, options) {
    const request = {
      ...this.#request,
      method: "POST",
      expects: ["count"],
      headers: { "Content-Type": "application/json" },
    };
    for (let offset = 0, maxLength = PART_LENGTH; offset < entries.length;) {
      let length = 0;
      const part = entries.slice(offset, offset + MAX_ENTRIES)
        .filter(({ text }, place) => (length += text.length) <= maxLength || place === 0);
      const body = writeBody(part, {}, { id: this.id, first_index: this.#firstIndex, offset });
      try {
        await this.#transport.write({ ...request, body }, options);
        offset += part.length;
      } catch (error) {
        if (!isTooLarge(error) || part.length === 1) throw error;
        // Ids count too, and a character can take several bytes, so the limit alone may not suffice.
        maxLength = Math.min(maxLength / 2, 0.9 * (error.limit ?? Infinity));
      }
    }
  }

  /** Never fails. */
  async discard() {
    const request = { ...this.#request, method: "DELETE", expects: ["deleted"], query: { id: this.id } };
    await this.#transport.write({ ...request, timeLimit: DISCARD_SECONDS }).catch(() => {});
  }
}

/** @param {unknown} error @returns {error is InvalidRequest} */
export function isTooLarge(error) {
  return error instanceof InvalidRequest && /^(value_)?too_large$/.test(error.code ?? "");
}

/** @param {unknown} error */
const isStale = (error) => error instanceof Conflict && /^(index|stage)_mismatch$/.test(error.code ?? "");
