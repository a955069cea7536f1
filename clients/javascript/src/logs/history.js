// Loads a whole log, but transfers only the entries that the client has not loaded before:
// docs/internals/clients.md#conversation-adapters.

import { encode } from "../base/json.js";
import { PAGE_ENTRIES, readTail } from "./conversation.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("./conversation.js").ReadPage} ReadPage */
/** @typedef {{ head: import("./conversation.js").Head, entries: any[] }} Loaded */
/** @typedef {{ entries: any[], size: number, epoch: Integer }} Cached */

/** Sizes are characters of JSON. A smaller log costs less to read again than to cache. */
const MIN_SIZE = 16 * 1024;
const MAX_TOTAL_SIZE = 32 * 1024 * 1024;

/** @type {WeakMap<object, Histories>} */
const byTransport = new WeakMap();

/**
 * The cache that all sessions of a client share.
 * @param {import("../core/transport.js").Transport} transport
 */
export function historiesOf(transport) {
  const histories = byTransport.get(transport) ?? new Histories();
  byTransport.set(transport, histories);
  return histories;
}

class Histories {
  /** @type {Map<string, Cached>} The most recently loaded one is last. */
  #cached = new Map();
  #size = 0;

  /** @param {string} name @param {ReadPage} readPage @returns {Promise<Loaded>} */
  async load(name, readPage) {
    const cached = this.#cached.get(name);
    const refreshed = cached && await refresh(cached, readPage);
    const { head, entries } = refreshed ?? await readTail(name, readPage, () => Infinity);
    const size = refreshed ? cached.size + sizeOf(entries.slice(cached.entries.length)) : sizeOf(entries);
    this.#forget(name);
    if (size >= MIN_SIZE && size <= MAX_TOTAL_SIZE) {
      this.#cached.set(name, { entries, size, epoch: head.epoch });
      this.#size += size;
    }
    for (const oldest of this.#cached.keys()) {
      if (this.#size <= MAX_TOTAL_SIZE) break;
      this.#forget(oldest);
    }
    return { head, entries: structuredClone(entries) };
  }

  /** @param {string} name */
  #forget(name) {
    this.#size -= this.#cached.get(name)?.size ?? 0;
    this.#cached.delete(name);
  }
}

/** @param {any[]} entries */
const sizeOf = (entries) => entries.reduce((size, entry) => size + encode(entry).text.length, 0);

/**
 * Undefined if the log was truncated, restored from a backup or trimmed, or if more than a page is new.
 * @param {Cached} cached @param {ReadPage} readPage @returns {Promise<Loaded | undefined>}
 */
async function refresh({ entries, epoch }, readPage) {
  const last = entries.at(-1);
  const tail = await readPage({ start_after: last.index ? last.index - 1 : null, limit: PAGE_ENTRIES, state: true });
  if (tail.epoch !== epoch || tail.next !== null || tail.entries[0]?.timestamp !== last.timestamp) return undefined;
  if (tail.firstIndex !== entries[0].index) return undefined;
  const head = { revision: tail.revision, epoch, nextIndex: tail.next_index, state: tail.state ?? {} };
  return { head, entries: entries.concat(tail.entries.slice(1)) };
}
