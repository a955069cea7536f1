// Operations on a session log that take several requests, and start again if another writer interferes.

import { Conflict } from "../base/errors.js";
import { encode, parseLeniently } from "../base/json.js";
import { sleep } from "../base/time.js";
import { logAbsent } from "../core/refusals.js";
import { encodeEntry } from "./entries.js";

/** @typedef {import("./entries.js").NewEntry} NewEntry */
/** @typedef {import("./entries.js").StateChange} StateChange */
/** @typedef {import("./entries.js").Written} Written */
/** @typedef {import("../base/json.js").Integer} Integer */
/**
 * @typedef {{ revision: Integer, epoch: Integer, nextIndex: number, state: Record<string, any> }} Head
 *   `revision` and `epoch` are 0 if the log does not exist.
 */
/** @typedef {(query: Record<string, unknown>) => Promise<any>} ReadPage */
/**
 * @typedef {(fresh: NewEntry[], head: Readonly<Head>) => StateChange | Promise<StateChange>} Update Computes the change
 *   of state from the entries that will be appended. It is called again after a conflict.
 */
/** @typedef {import("./entries.js").Changes & { ifRevision: Integer }} GuardedChanges */
/**
 * @typedef {{ ifExists?: boolean, signal?: AbortSignal, checksAccess?: boolean }} Options With `checksAccess`, a read
 *   precedes any use of the cache, which another token may have filled.
 */

export const PAGE_ENTRIES = 1000;
const MAX_ATTEMPTS = 100;
const MAX_BACKOFF_SECONDS = 0.2;

/**
 * Retries the action while it fails because of another writer.
 * @template T @param {() => Promise<T>} action @param {AbortSignal} [signal]
 * @param {(error: unknown) => boolean} isRetried @returns {Promise<T>}
 */
export async function retryOnMismatch(action, signal, isRetried = isMismatch) {
  for (let attempt = 1;; attempt++) {
    try {
      return await action();
    } catch (error) {
      if (!isRetried(error) || attempt === MAX_ATTEMPTS) throw error;
    }
    if (attempt > 1) await sleep(Math.random() * Math.min(0.002 * 2 ** attempt, MAX_BACKOFF_SECONDS), signal);
  }
}

/** @param {unknown} error */
export const isMismatch = (error) => error instanceof Conflict && error.code === "revision_mismatch";

/**
 * Reads from the newest entry backwards, so that appends cannot disturb it. Returns the raw entries, oldest first.
 * Throws Conflict if the epoch changes between two pages.
 * @param {string} name @param {ReadPage} readPage
 * @param {(head: Head) => number} countOf How many entries to read. @param {number} firstLimit
 * @returns {Promise<{ head: Head, entries: any[], storeRevision: Integer | null }>}
 */
export async function readTail(name, readPage, countOf, firstLimit = PAGE_ENTRIES) {
  const limit = (/** @type {number} */ count) => Math.max(1, Math.min(count, PAGE_ENTRIES));
  let page = await readPage({ order: "desc", limit: limit(firstLimit), state: true });
  const head = {
    revision: page.revision ?? 0,
    epoch: page.epoch ?? 0,
    nextIndex: page.next_index,
    state: page.state ?? {},
  };
  const count = countOf(head);
  const { entries, storeRevision } = page;
  while (page.next !== null && entries.length < count) {
    page = await readPage({ order: "desc", limit: limit(count - entries.length), start_after: page.next });
    if (page.epoch !== head.epoch) {
      const message = `read session ${name}: it was truncated or deleted during every attempt. Try again later.`;
      throw new Conflict(message, { code: "revision_mismatch" });
    }
    entries.push(...page.entries);
  }
  return { head, entries: entries.slice(0, count).reverse(), storeRevision };
}

/** Appends each id once. It caches the log's ids, and writes only at the revision that the cache describes. */
export class Deduplicator {
  #name;
  #readIds;
  /** @type {Head & { ids: Set<string | undefined> }} */
  #known = { revision: 0, epoch: 0, nextIndex: 0, state: {}, ids: new Set() };
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /** @param {string} name @param {(query: object, signal?: AbortSignal) => Promise<any>} readIds */
  constructor(name, readIds) {
    this.#name = name;
    this.#readIds = readIds;
  }

  /** @param {Head} head @param {{ id?: string }[]} entries All that the log has. */
  remember(head, entries) {
    this.#known = { ...head, state: structuredClone(head.state), ids: new Set(entries.map(({ id }) => id)) };
  }

  forget() {
    this.remember({ revision: 0, epoch: 0, nextIndex: 0, state: {} }, []);
  }

  /**
   * Calls take effect in the order in which they were made.
   * @param {NewEntry[]} entries @param {Update} update
   * @param {(entries: import("./entries.js").EncodedEntry[], changes: GuardedChanges) => Promise<Written>} write
   * @param {Options} options @returns {Promise<Written & { appended: number }>}
   */
  append(entries, update, write, options) {
    const batch = entries.map((entry) => ({ entry, encoded: encodeEntry(entry) }));
    let isStale = false;
    const attempt = async () => {
      const isCached = this.#known.revision !== 0;
      if (isStale || (isCached ? options.checksAccess : options.ifExists)) await this.#catchUp(options);
      isStale = true;
      const { ids, ...head } = this.#known;
      const added = new Set();
      const fresh = batch.filter(({ encoded: { id } }) =>
        id === undefined || (!ids.has(id) && !added.has(id) && added.add(id))
      );
      const { set, unset } = await update(fresh.map(({ entry }) => entry), head);
      const state = { ...head.state, ...parseLeniently(encode(set ?? {}).text) };
      for (const name of unset ?? []) delete state[name];
      const written = await write(fresh.map(({ encoded }) => encoded), { set, unset, ifRevision: head.revision });
      for (const id of added) ids.add(id);
      this.#known = { revision: written.revision, epoch: written.epoch, nextIndex: written.nextIndex, state, ids };
      return { ...written, appended: fresh.length };
    };
    const result = this.#queue.then(() => retryOnMismatch(attempt, options.signal));
    this.#queue = result.catch(() => {});
    return result;
  }

  /** @param {Options} options */
  async #catchUp({ ifExists, signal }) {
    const known = this.#known;
    const countOf = (/** @type {Head} */ head) =>
      head.epoch === known.epoch ? head.nextIndex - known.nextIndex : Infinity;
    const readPage = (/** @type {object} */ query) => this.#readIds(query, signal);
    const { head, entries } = await readTail(this.#name, readPage, countOf, known.revision === 0 ? PAGE_ENTRIES : 50);
    if (head.revision === 0 && ifExists) {
      const what = `append to session ${this.#name}: it does not exist, or was deleted or has expired.`;
      throw logAbsent(`${what} Nothing was changed: pass ifExists: false to create it.`);
    }
    if (head.revision === 0 && known.revision !== 0 && ifExists === undefined) {
      const what = `append to session ${this.#name}: it was deleted or has expired since it was read.`;
      throw logAbsent(`${what} Nothing was changed: read it again to start a new one.`);
    }
    const ids = head.epoch === known.epoch ? known.ids : new Set();
    for (const { id } of entries) ids.add(id);
    this.#known = { ...head, ids };
  }
}
