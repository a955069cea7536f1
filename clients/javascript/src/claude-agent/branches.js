// Rejects the later of two concurrent runs on one transcript.
//
// Each entry names its parent, and the SDK reads only the newest branch. A batch therefore hides the messages that are
// stored after its parent. That is intended only if its run has loaded them, as with `resumeSessionAt`, or has written
// them, as with the results of parallel calls.

/** @typedef {Record<string, any>} Entry */

/** Of one main transcript in one store. */
export class Branches {
  #isHeld;
  /** @type {{ count: number, time: number }[]} The first load that returned each number of entries, oldest first. */
  #loads = [];
  /** @type {{ uuid: string, nextIndex: number } | undefined} The last linked entry, and the log's end at that time. */
  #leaf;
  /** @type {Set<string>} */
  #written = new Set();
  /** @type {Set<string | null>} The uuids of the entries that were rejected, and not stored since. */
  #rejected = new Set();
  /** @type {Map<string, string | null>} The parents of those that began a branch, by uuid. */
  #branches = new Map();

  /** @param {boolean} isHeld Whether a single run uses the store. */
  constructor(isHeld) {
    this.#isHeld = isHeld;
  }

  /** @param {Entry[]} entries @param {number} nextIndex */
  noteLoad(entries, nextIndex) {
    const count = entries.length;
    this.#loads = this.#loads.filter((load) => load.count <= count);
    if (this.#loads.at(-1)?.count !== count) this.#loads.push({ count, time: Date.now() });
    const last = entries.filter(isLinked).at(-1);
    this.#leaf = last && { uuid: last.uuid, nextIndex };
  }

  /**
   * Whether the new entries may follow the stored ones. Call it before each attempt to write them.
   * @param {Entry[]} entries @param {number} nextIndex @param {() => Promise<Entry[]>} readStored
   */
  async accepts(entries, nextIndex, readStored) {
    const linked = entries.filter(isLinked);
    const extendsLeaf = linked.length === 0 || nextIndex === 0 ||
      (this.#leaf?.uuid === parentOf(linked[0]) && this.#leaf?.nextIndex === nextIndex);
    const isBranch = !extendsLeaf && this.#hidesAnotherRun(linked, await readStored());
    if (isBranch) this.#branches.set(linked[0].uuid, parentOf(linked[0]));
    if (this.#isRejected(entries)) {
      for (const { uuid } of linked) this.#rejected.add(uuid);
      return false;
    }
    for (const { uuid } of linked) {
      this.#rejected.delete(uuid);
      this.#written.add(uuid);
      this.#leaf = { uuid, nextIndex: nextIndex + entries.length };
    }
    return true;
  }

  /**
   * The SDK retries a rejected batch, and then sends the next, whose branch would lack the whole history.
   * @param {Entry[]} entries
   */
  #isRejected(entries) {
    const own = new Set(entries.map(({ uuid }) => uuid));
    const isMissing = (/** @type {any} */ uuid) => this.#rejected.has(uuid) && !own.has(uuid);
    return entries.some((entry) =>
      this.#branches.get(entry.uuid) === parentOf(entry) || isMissing(parentOf(entry)) || isMissing(entry.leafUuid)
    );
  }

  /** @param {Entry[]} linked @param {Entry[]} stored */
  #hidesAnotherRun(linked, stored) {
    const parent = parentOf(linked[0]);
    const place = stored.findIndex((entry) => isLinked(entry) && entry.uuid === parent);
    if (parent !== null && place < 0) return false;
    const loaded = this.#loadedBefore(linked[0]);
    const hidden = stored.slice(Math.max(place + 1, loaded)).filter(isMessage);
    if (hidden.some(({ uuid }) => !this.#written.has(uuid))) return true;
    // Two runs that share the store begin at the same entry.
    const isSecondTurn = hidden.length > 0 && [...hidden, linked.find(isMessage)].some(isQuestion);
    return isSecondTurn && place < loaded && !this.#isHeld;
  }

  /**
   * The number of entries that the run has loaded. Runs and readers may share the store, so a load counts only if it
   * precedes the entry, whose time comes from a process on this machine.
   * @param {Entry} entry
   */
  #loadedBefore({ timestamp }) {
    const created = (!this.#isHeld && Date.parse(timestamp)) || Infinity;
    return (this.#loads.filter(({ time }) => time <= created).at(-1) ?? this.#loads[0])?.count ?? 0;
  }
}

/**
 * Titles, tags and the like have no place in a branch.
 * @param {Entry} entry
 */
function isLinked(entry) {
  return entry?.parentUuid !== undefined && typeof entry.uuid === "string" && !entry.isSidechain;
}

/** @param {Entry} entry */
function isMessage(entry) {
  return isLinked(entry) && ["user", "assistant"].includes(entry.type);
}

/** @param {Entry | undefined} entry */
function isQuestion(entry) {
  const content = entry?.message?.content;
  const isResult = Array.isArray(content) && content.some((block) => block?.type === "tool_result");
  return entry?.type === "user" && !entry.isMeta && !isResult;
}

/**
 * A compaction begins a new chain, which names its predecessor in another field.
 * @param {Entry} entry
 */
function parentOf(entry) {
  return entry.parentUuid ?? entry.logicalParentUuid ?? null;
}
