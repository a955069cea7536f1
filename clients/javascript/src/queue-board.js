// A worker's copy of the front of a queue, and the assignment of jobs to free slots.
//
// The n-th waiting job belongs to the n-th free slot. Python's `_jobs/board.py` must compute the same pairs.

import { decodeProgress, objectOf, positionOf } from "./queue-layout.js";
import { needsIsolation } from "./queue-outcomes.js";

/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {{ order: Integer[], key: string, worker: string, revision: Integer }} Slot An offer to run one job. */
/** @typedef {{ key: string, text?: string, revision: Integer }} StoredKey Without `text`, it was deleted. */

export const PAGE_KEYS = 500;
const MAX_WINDOW_KEYS = 1000;
const MIN_WINDOW_KEYS = 250;

/**
 * The order of the cluster's keys, by code points. That of `<` is by UTF-16 code units.
 * @param {string} first @param {string} second
 */
function precedes(first, second) {
  let at = 0;
  while (at < first.length && first[at] === second[at]) at++;
  return (first.codePointAt(at) ?? -1) < (second.codePointAt(at) ?? -1);
}

/** @param {Slot} first @param {Slot} second */
function slotPrecedes(first, second) {
  const at = first.order.findIndex((each, index) => each !== second.order[index]);
  return at < 0 ? precedes(first.key, second.key) : first.order[at] < second.order[at];
}

/**
 * The index of the first item that is not before the one in question.
 * @template T @param {T[]} sorted @param {(item: T) => boolean} isBefore
 */
function bisect(sorted, isBefore) {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (isBefore(sorted[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first keys of a prefix of waiting jobs. */
class Window {
  /** @type {JobEntry[]} */
  entries = [];

  /** @param {string} prefix */
  constructor(prefix) {
    this.prefix = prefix;
    /** @type {string | null} Keys after this one are unknown. Null if there are no such keys. */
    this.end = prefix;
  }

  get needsPage() {
    return this.end !== null && this.entries.length < MIN_WINDOW_KEYS;
  }

  /** @param {StoredKey[]} page The keys after `end`. @param {boolean} hasMore */
  extend(page, hasMore) {
    this.end = hasMore ? page[page.length - 1].key : null;
    for (const each of page) this.apply(each);
  }

  /** @param {StoredKey} change */
  apply({ key, text, revision }) {
    const { entries } = this;
    const at = bisect(entries, (entry) => precedes(entry.key, key));
    if (entries[at]?.key === key) entries.splice(at, 1);
    if (text === undefined || (this.end !== null && precedes(this.end, key))) return;
    entries.splice(at, 0, {
      ...positionOf(key.slice(this.prefix.length)),
      key,
      revision,
      progress: decodeProgress(text),
    });
    if (entries.length > MAX_WINDOW_KEYS) {
      entries.pop();
      this.end = entries[entries.length - 1].key;
    }
  }
}

export class Board {
  #layout;
  /** @type {Slot[]} In the order in which they get jobs. */
  #line = [];
  /** @type {Integer} All changes up to this one have been applied. */
  revision = 0;
  /** @type {Map<string, JobEntry>} By id. */
  running = new Map();
  /** @type {Set<string>} */
  workers = new Set();
  /** @type {Map<string, Slot>} By key. */
  slots = new Map();

  /** @param {import("./queue-layout.js").Layout} layout */
  constructor(layout) {
    this.#layout = layout;
    this.ready = new Window(layout.ready);
    this.delayed = new Window(layout.delayed);
  }

  /** @param {StoredKey} change */
  apply({ key, text, revision }) {
    const [, kind, name] = /^([^/]*)\/?(.*)$/s.exec(key.slice(this.#layout.live.length)) ?? [];
    if (kind === "ready" || kind === "delayed") this[kind].apply({ key, text, revision });
    else if (kind === "slots") this.#applySlot(name.split("/")[0], { key, text, revision });
    else if (kind === "workers" && text !== undefined) this.workers.add(name);
    else if (kind === "workers") this.workers.delete(name);
    else if (kind === "running" && text === undefined) this.running.delete(name);
    else if (kind === "running") this.running.set(name, this.#layout.runningEntry({ key, text: text ?? "", revision }));
  }

  /** @param {string} worker @param {StoredKey} change */
  #applySlot(worker, { key, text, revision }) {
    const placeOf = (/** @type {Slot} */ slot) => bisect(this.#line, (each) => slotPrecedes(each, slot));
    const previous = this.slots.get(key);
    if (previous) this.#line.splice(placeOf(previous), 1);
    this.slots.delete(key);
    if (text === undefined) return;
    // Slots that have had no job come first, and alternate between the workers.
    const { rank } = objectOf(text);
    const slot = { order: Number.isInteger(rank) ? [0, rank, -revision] : [1, revision], key, worker, revision };
    this.slots.set(key, slot);
    this.#line.splice(placeOf(slot), 0, slot);
  }

  /**
   * A job that needs isolation goes to the least busy worker, which gets no later job.
   * @param {number} wallTime
   */
  assignments(wallTime) {
    /** @type {[Slot, JobEntry][]} */
    const pairs = [];
    let free = this.#line.filter((slot) => this.workers.has(slot.worker)).reverse();
    for (const entry of this.#due(wallTime)) {
      if (this.running.has(entry.id)) continue;
      const isIsolated = needsIsolation(entry.progress);
      const slot = isIsolated ? this.#leastBusy(free, pairs.map(([each]) => each.worker)) : free.pop();
      if (!slot) break;
      if (isIsolated) free = free.filter((each) => each.worker !== slot.worker);
      pairs.push([slot, entry]);
    }
    return pairs;
  }

  /** @param {number} wallTime */
  *#due(wallTime) {
    const delayed = this.delayed.entries;
    let next = 0;
    for (const entry of this.ready.entries) {
      while (next < delayed.length && delayed[next].due <= Math.min(entry.due, wallTime)) yield delayed[next++];
      yield entry;
    }
    while (next < delayed.length && delayed[next].due <= wallTime) yield delayed[next++];
  }

  /** @param {Slot[]} free The last one is first in line. @param {string[]} assigned */
  #leastBusy(free, assigned) {
    const loads = new Map();
    for (const worker of [...assigned, ...Array.from(this.running.values(), (entry) => entry.progress.worker)]) {
      loads.set(worker, (loads.get(worker) ?? 0) + 1);
    }
    const loadOf = (/** @type {Slot} */ slot) => loads.get(slot.worker) ?? 0;
    return free.length > 0 ? free.reduce((best, slot) => loadOf(slot) <= loadOf(best) ? slot : best) : undefined;
  }
}
