// Session logs, which tell what code ran, from which heap to which.

import { check, checkOptions, checkWriteOptions, INDEX, TEXT } from "./arguments.js";
import { Conflict, NotFound } from "./errors.js";
import { segment } from "./wire.js";

/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./transport.js").WriteOptions} WriteOptions */
/** @typedef {{ session: string, through: number }} Origin The step from which a log was forked. */
/**
 * @typedef {{ index: number, code: string, inputHeap: string | null, outputHeap: string, outputFs: string | null,
 *   timestamp: Date, meta: Record<string, unknown> | null }} Entry
 */

/** The log of one session. It exists as long as it has entries. */
export class Session {
  #transport;

  /** @param {import("./transport.js").Transport} transport @param {string} name */
  constructor(transport, name) {
    this.#transport = transport;
    this.name = name;
  }

  /**
   * Returns the index. `tags` are merged into those of the output heap. Throws Conflict unless the entry gets
   * `expectedIndex`, and `expectedHead` is the latest output heap; null: no entries.
   * @param {string} code @param {string} outputHeap
   * @param {WriteOptions & { inputHeap?: string | null, outputFs?: string, meta?: Record<string, unknown>,
   *   tags?: Record<string, string>, expectedHead?: string | null, expectedIndex?: number }} options
   * @returns {Promise<number>}
   */
  async append(code, outputHeap, options = {}) {
    check("code", code, TEXT);
    check("outputHeap", outputHeap, TEXT);
    checkWriteOptions(options, "inputHeap", "outputFs", "meta", "tags", "expectedHead", "expectedIndex");
    const { inputHeap, outputFs, meta, tags, expectedHead, expectedIndex } = options;
    const entry = { code, output_heap: outputHeap, input_heap: inputHeap, output_fs: outputFs, meta, tags };
    const json = { ...entry, expected_head: expectedHead, expected_index: expectedIndex };
    const request = { ...this.#request("append to", "POST", ["index", "revision"], "/entries"), json };
    return (await this.#transport.write(request, options)).json.index;
  }

  /** @param {CallOptions & { startAfter?: number, newestFirst?: boolean, contains?: string }} options */
  entries(options = {}) {
    checkOptions(options, "startAfter", "newestFirst", "contains");
    const { startAfter, newestFirst, contains, signal } = options;
    const query = { start_after: startAfter, order: newestFirst ? "desc" : undefined, contains };
    const request = { ...this.#request("read", "GET", ["entries", "next"], "/entries"), query };
    return this.#transport.items(request, (page) => Array.from(page.entries, entryOf), { signal });
  }

  /**
   * Null if there are no entries.
   * @param {CallOptions} [options]
   */
  async latest(options) {
    const answer = await this.#find(["index", "output_heap"], "/entries/latest", options);
    return answer && entryOf(answer.json);
  }

  /**
   * @param {CallOptions} [options]
   * @returns {Promise<{ firstIndex: number, nextIndex: number, forkedFrom: Origin | null } | null>}
   */
  async info(options) {
    const json = (await this.#find(["first_index", "next_index"], "", options))?.json;
    return json ? { firstIndex: json.first_index, nextIndex: json.next_index, forkedFrom: json.forked_from } : null;
  }

  /**
   * Copies the log, up to the entry `through`.
   * @param {string} to @param {WriteOptions & { through?: number }} options
   */
  async fork(to, options = {}) {
    check("the name of the fork", to, TEXT);
    checkWriteOptions(options, "through");
    const request = { ...this.#request("fork", "POST", ["outcome"], "/fork"), json: { to, through: options.through } };
    const { outcome } = (await this.#transport.write(request, options)).json;
    if (outcome === "forked") return new Session(this.#transport, to);
    if (outcome === "target_exists") throw new Conflict(`${request.subject}: ${to} exists already. Take another name.`);
    throw new NotFound(`${request.subject}: it has no entry ${options.through ?? "at all"}. Check name and index.`);
  }

  /**
   * Removes the entries with a lower index, and returns how many.
   * @param {number} before @param {WriteOptions} [options] @returns {Promise<number>}
   */
  async trim(before, options) {
    check("before", before, INDEX);
    checkWriteOptions(options);
    const request = { ...this.#request("trim", "DELETE", ["removed", "revision"], "/entries"), query: { before } };
    return (await this.#transport.write(request, options)).json.removed;
  }

  /**
   * Returns whether there were entries.
   * @param {WriteOptions} [options]
   */
  async delete(options) {
    checkWriteOptions(options);
    const request = this.#request("delete", "DELETE", ["deleted", "revision"]);
    return Boolean((await this.#transport.write(request, options)).json.deleted);
  }

  /** @param {string[]} expects @param {string} rest @param {CallOptions} [options] */
  #find(expects, rest, options) {
    checkOptions(options);
    const request = this.#request("read", "GET", expects, rest);
    return this.#transport.find({ ...request, about: { kind: "session", name: this.name } }, options);
  }

  /** @param {string} verb @param {string} method @param {string[]} expects */
  #request(verb, method, expects, rest = "") {
    const path = `/v1/sessions/${segment(this.name)}${rest}`;
    return { subject: `${verb} session ${this.name}`, method, path, expects };
  }
}

/** @param {any} members @returns {Entry} */
export function entryOf(members) {
  const { index, code, input_heap: inputHeap, output_heap: outputHeap, output_fs: outputFs, meta = null } = members;
  return { index, code, inputHeap, outputHeap, outputFs, timestamp: new Date(members.timestamp), meta };
}
