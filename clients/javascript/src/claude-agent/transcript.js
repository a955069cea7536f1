// One transcript of the Claude Agent SDK in a session log: ids, batches and the summary.

import { Conflict, NotFound } from "../base/errors.js";
import { encode, isWellFormed, replaceValues } from "../base/json.js";
import { uniqueId } from "../core/ids.js";
import { copyOf } from "../core/wire.js";
import { Branches } from "./branches.js";

/** @typedef {import("../claude-agent.js").SessionStoreEntry} SessionStoreEntry */

/** The SDKs for TypeScript and Python fold different summaries. Each writer removes the other's, which is stale. */
const SUMMARY = "summary_ts";
const PYTHON_SUMMARY = "summary";
/** The members of a summary that can serve as a title, best first. */
const TITLES = ["customTitle", "custom_title", "aiTitle", "ai_title", "firstPrompt", "first_prompt"];
/** In UTF-16 code units. A longer summary might not fit into the log's state. */
const MAX_SUMMARY_LENGTH = 200_000;
const MAX_ID_BYTES = 512;

export class ClaudeTranscript {
  #client;
  #log;
  #key;
  #options;
  #branches;
  /** @type {import("../base/json.js").Integer} That of the last load or append; 0 before, or without a log. */
  #epoch = 0;
  /** @type {{ text: string, batchId: string } | undefined} The last append, if it failed. */
  #failed;
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /**
   * @param {import("../client/client.js").Client} client @param {string} name
   * @param {import("../claude-agent.js").SessionKey} key @param {import("../claude-agent.js").StoreOptions} options
   * @param {boolean} isHeld Whether a single run uses the store.
   */
  constructor(client, name, key, options, isHeld) {
    this.#client = client;
    this.#log = client.session(name);
    this.#key = { ...key };
    this.#options = options;
    this.#branches = new Branches(isHeld);
  }

  load() {
    return this.#inOrder(async () => {
      const { entries, epoch, nextIndex } = await this.#log._load();
      const data = dataOf(entries);
      this.#epoch = epoch;
      this.#branches.noteLoad(data, nextIndex);
      return epoch === 0 ? null : data;
    });
  }

  /**
   * An entry without a `uuid` gets a random id. If the SDK retries a batch that failed, the entry gets the same id
   * again, since the batch may have been stored.
   * @param {SessionStoreEntry[]} entries
   * @param {ClaudeTranscript} [main] For a subagent, the transcript of its conversation.
   */
  append(entries, main) {
    const batch = [...entries];
    return this.#inOrder(async () => {
      if (main && this.#epoch === 0) await main.#checkNotVanished();
      const failed = this.#failed;
      const batchId = failed && failed.text === encode(batch).text ? failed.batchId : await uniqueId();
      const messages = batch.map((data, place) => ({ id: uuidOf(data) ?? `${batchId}/${place}`, data }));
      try {
        const { ttl, lease } = this.#options;
        this.#epoch = (await this.#log.appendNew(messages, { ttl, lease, update: this.#update })).epoch;
        this.#failed = undefined;
      } catch (error) {
        this.#failed = { text: encode(batch).text, batchId };
        throw error;
      }
    });
  }

  async #checkNotVanished() {
    if (this.#epoch === 0 || await this.#log.info()) return;
    const what = `append to a subagent of session ${this.#log.name}: the session was deleted or has expired.`;
    throw new NotFound(`${what} Nothing was changed: load it again.`);
  }

  /** @template T @param {() => Promise<T>} action */
  #inOrder(action) {
    const result = this.#queue.then(action);
    this.#queue = result.catch(() => {});
    return result;
  }

  /** @type {import("../logs/conversation.js").Update} */
  #update = async (fresh, { revision, epoch, nextIndex, state }) => {
    if (this.#epoch !== 0 && epoch !== this.#epoch) {
      const what = `append to session ${this.#log.name}: it was replaced since it was loaded.`;
      throw new NotFound(`${what} Nothing was changed: load it again.`);
    }
    const { foldSessionSummary: fold } = this.#options;
    if (this.#key.subpath || fresh.length === 0) return {};
    const added = fresh.map(({ data }) => /** @type {SessionStoreEntry} */ (data));
    // Another Session object, since a load would replace the ids that this write relies on.
    const readStored = async () => dataOf((await this.#client.session(this.#log.name)._load()).entries);
    if (!await this.#branches.accepts(added, nextIndex, readStored)) {
      const what = `append to session ${this.#log.name}: another run has continued it since this one loaded it.`;
      const advice = "Nothing was changed: run the turn again, or make runs wait for each other with exclusive().";
      throw Object.assign(new Conflict(`${what} ${advice}`), { revision });
    }
    if (!fold) return { unset: [SUMMARY, PYTHON_SUMMARY] };
    const data = summaryOf(state);
    const previous = data && { sessionId: this.#key.sessionId, mtime: 0, data };
    const entries = previous || nextIndex === 0 ? added : [...await readStored(), ...added];
    const text = JSON.stringify(fold(previous, this.#key, entries).data);
    if (text.length > MAX_SUMMARY_LENGTH) return { unset: [SUMMARY, PYTHON_SUMMARY] };
    return { set: { [SUMMARY]: text }, unset: [PYTHON_SUMMARY] };
  };
}

/** @param {Record<string, any> | null} state @returns {Record<string, unknown> | undefined} */
export function summaryOf(state, name = SUMMARY) {
  try {
    return JSON.parse(state?.[name]) ?? undefined;
  } catch {
    // It is absent, or another program has put something else there.
    return undefined;
  }
}

/** @param {Record<string, any> | null} state @returns {string | null} */
export function titleOf(state) {
  if (typeof state?.title === "string") return state.title;
  const summary = summaryOf(state) ?? summaryOf(state, PYTHON_SUMMARY);
  const titles = TITLES.map((name) => summary?.[name]).filter((title) => title && typeof title === "string");
  return titles.length > 0 ? String(titles[0]) : null;
}

/**
 * Large integers become numbers, as with `JSON.parse`: the SDK passes entries to `JSON.stringify`.
 * @param {import("../logs/entries.js").Entry[]} entries @returns {SessionStoreEntry[]}
 */
function dataOf(entries) {
  const messages = entries.filter((entry) => "data" in entry).map(({ data }) => data);
  return replaceValues(messages, (value) => typeof value === "bigint" ? Number(value) : value);
}

/** @param {SessionStoreEntry} entry */
function uuidOf({ uuid }) {
  const isId = typeof uuid === "string" && uuid !== "" && isWellFormed(uuid) && copyOf(uuid).length <= MAX_ID_BYTES;
  return isId ? uuid : undefined;
}
