// What one worker does next: which jobs it claims, which slots it offers, and what it cleans up for other workers.

import { Board } from "./queue-board.js";
import { afterDeath, handedBack, needsIsolation } from "./queue-outcomes.js";

/** @typedef {import("./queue-board.js").Slot} Slot */
/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {{ slot: Slot, entry: JobEntry }} Run A job in a slot, from its claim until its outcome is stored. */
/**
 * @typedef {{ entry: JobEntry, outcome: import("./queue-outcomes.js").JobOutcome, isOrphan: boolean }} Recovery
 *   A running job that no worker runs.
 */
/**
 * @typedef {{ cause: Slot, keys: string[] }} Eviction
 *   The slots of a worker that is gone, or has left a job unclaimed. If it lives, it offers them again.
 */
/** @typedef {{ put: string, value: string } | { delete: string }} SlotChange */

/** Of one transaction. */
export const MAX_OPERATIONS = 128;
/** How long a claim may take before others act on its absence. */
const PATIENCE_SECONDS = 1;
/** Separates the workers that would do the same cleanup. */
const STAGGER_SECONDS = 0.25;

/**
 * The slot's next job is probably being claimed too. After the claims in flight, it is one that they have left.
 * @param {number} claimSeconds
 */
export const pauseAfterLostClaim = (claimSeconds) => Math.min(4 * claimSeconds, PATIENCE_SECONDS / 2);

export class Scheduler {
  #settings;
  #slotKeys;
  #unused;
  /** @type {Map<string, Integer>} The revision from which the board is right about each of this worker's slots. */
  #written = new Map();
  /** @type {Map<string, { pair: string, until: number }>} The last claim for each slot, and when it may be repeated. */
  #claimed = new Map();
  /** @type {Map<string, number>} Since when each key, at its revision, has needed another worker's attention. */
  #noticed = new Map();
  /** @type {Map<string, Run>} By the key of their slot. */
  runs = new Map();
  isStopping = false;
  /** No orphan is recovered before this time. */
  recoversFrom = -Infinity;

  /**
   * @param {import("./queue-layout.js").Layout} layout @param {string} worker
   * @param {import("./queue-outcomes.js").Settings} settings
   */
  constructor(layout, worker, settings) {
    this.worker = worker;
    this.board = new Board(layout);
    this.#settings = settings;
    this.#slotKeys = Array.from({ length: settings.concurrency }, (_, number) => `${layout.slots}${worker}/${number}`);
    this.#unused = new Map(this.#slotKeys.map((key, number) => [key, number]));
  }

  get isAccepting() {
    return !this.isStopping && ![...this.runs.values()].some((run) => needsIsolation(run.entry.progress));
  }

  get #taken() {
    return new Set(Array.from(this.runs.values(), (run) => run.entry.id));
  }

  /** @param {Board} board Read after every completed write, perhaps from a restored cluster with lower revisions. */
  replaceBoard(board) {
    this.board = board;
    this.#written = new Map([...this.#written].filter(([_, revision]) => revision === Infinity));
  }

  /** @param {string} slot */
  beginWrite(slot) {
    this.#written.set(slot, Infinity);
  }

  /** @param {string} slot @param {Integer} revision 0 unless the write is known to have changed the slot. */
  endWrite(slot, revision) {
    this.#written.set(slot, revision);
  }

  /** @param {string} slot */
  #isCurrent(slot) {
    return (this.#written.get(slot) ?? 0) <= this.board.revision;
  }

  /** @param {number} now @param {number} wallTime */
  newRuns(now, wallTime) {
    /** @type {Run[]} */
    const started = [];
    if (this.runs.size === this.#slotKeys.length || !this.isAccepting) return started;
    const taken = this.#taken;
    for (const [slot, entry] of this.board.assignments(wallTime)) {
      const { key } = slot;
      if (slot.worker !== this.worker || this.runs.has(key) || taken.has(entry.id) || !this.#isCurrent(key)) continue;
      // After a failed claim, the board is about to change.
      const pair = `${slot.revision} ${entry.key}`;
      const last = this.#claimed.get(key);
      if (last?.pair === pair && now < last.until) continue;
      this.#claimed.set(key, { pair, until: now + PATIENCE_SECONDS });
      this.#unused.delete(key);
      this.beginWrite(key);
      this.runs.set(key, { slot, entry });
      started.push({ slot, entry });
    }
    return started;
  }

  /**
   * Makes the stored slots equal to the free ones. Report the write with `endWrite`.
   * @returns {SlotChange[]}
   */
  slotChanges() {
    const { isAccepting } = this;
    const isFree = (/** @type {string} */ key) => isAccepting && !this.runs.has(key);
    const wrong = this.#slotKeys.filter((key) => isFree(key) !== this.board.slots.has(key) && this.#isCurrent(key));
    return wrong.slice(0, MAX_OPERATIONS).map((key) => {
      this.beginWrite(key);
      // With jobs waiting, a slot at the front would take them from the claims in flight.
      const rank = this.board.ready.entries.length === 0 ? this.#unused.get(key) : undefined;
      return isFree(key) ? { put: key, value: JSON.stringify({ rank }) } : { delete: key };
    });
  }

  /**
   * Call it periodically. Workers wait according to their rank, so that usually only one of them writes.
   * @param {number} now @param {number} wallTime
   */
  cleanups(now, wallTime) {
    const rank = [...this.board.workers].filter((each) => each < this.worker).length;
    const stagger = STAGGER_SECONDS * (32 - Math.clz32(rank));
    const noticed = new Map();
    /** @type {Map<string, Recovery | Eviction>} */
    const due = new Map();
    for (const [subject, patience] of this.#unattended(now, wallTime)) {
      const version = `${subject.revision} ${subject.key}`;
      const since = this.#noticed.get(version) ?? now;
      noticed.set(version, since);
      const name = "worker" in subject ? subject.worker : subject.key;
      if (now >= since + patience + stagger && !due.has(name)) due.set(name, this.#cleanup(subject));
    }
    this.#noticed = noticed;
    return [...due.values()];
  }

  /**
   * Each with the seconds for which it must stay so.
   * @param {number} now @param {number} wallTime @returns {Generator<[JobEntry | Slot, number]>}
   */
  *#unattended(now, wallTime) {
    const { board } = this;
    const taken = this.#taken;
    for (const entry of board.running.values()) {
      const { worker } = entry.progress;
      // The response to its claim was lost.
      if (worker === this.worker && !taken.has(entry.id)) yield [entry, PATIENCE_SECONDS];
      if (worker !== this.worker && !board.workers.has(worker) && now >= this.recoversFrom) yield [entry, 0];
    }
    const others = [...board.slots.values()].filter((slot) => slot.worker !== this.worker);
    for (const slot of others) if (!board.workers.has(slot.worker)) yield [slot, 0];
    if (others.length === board.slots.size) return;
    for (const [slot] of board.assignments(wallTime)) if (slot.worker !== this.worker) yield [slot, PATIENCE_SECONDS];
  }

  /** @param {JobEntry | Slot} subject @returns {Recovery | Eviction} */
  #cleanup(subject) {
    if ("worker" in subject) {
      const slots = [...this.board.slots.values()].filter((slot) => slot.worker === subject.worker);
      return { cause: subject, keys: slots.slice(0, MAX_OPERATIONS).map((slot) => slot.key) };
    }
    const { progress } = subject;
    const isOrphan = progress.worker !== this.worker;
    return {
      entry: subject,
      outcome: isOrphan ? afterDeath(progress, this.#settings) : handedBack(progress),
      isOrphan,
    };
  }
}
