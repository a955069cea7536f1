// The contents and the tags of heaps.

import { RaftdError, Unavailable } from "./errors.js";
import { hasNodeModules, nodeModule, streamOf } from "./runtime.js";
import { MOST_BROKEN_TRANSFERS } from "./transport.js";
import { Upload } from "./upload.js";
import { fromBase64, ifRevision, segment, toHex } from "./wire.js";

/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./transport.js").WriteOptions} WriteOptions */
/** @typedef {import("./client.js").ConditionalOptions} ConditionalOptions */
/** @typedef {CallOptions & { start?: number, end?: number }} RangeOptions As for `slice`: without the byte at `end`. */
/** @typedef {Record<string, string>} Tags */
/** @typedef {{ revision: import("./wire.js").Integer, size: number, digest: string | null }} Contents */
/** @typedef {Contents & { heap: string, type: string | null }} HeapInfo */

/** One heap. It begins with its first write. What changes its tags returns what they are then. */
export class Heap {
  #transport;

  /** @param {import("./transport.js").Transport} transport @param {string} name */
  constructor(transport, name) {
    this.#transport = transport;
    this.name = name;
  }

  /**
   * Stores text, bytes, a Blob, or the stream that a function opens. When a node fails the source is read again.
   * @param {import("./upload.js").Source} source @param {ConditionalOptions & { type?: string }} options
   * @returns {Promise<Contents>}
   */
  async write(source, options = {}) {
    const upload = await Upload.of(source);
    const type = options.type || (source instanceof Blob && source.type) || "application/octet-stream";
    const headers = { ...ifRevision(options.expectedRevision), "Content-Type": type };
    const request = { ...this.#request("write", "PUT"), headers, upload, wait: upload.wait };
    return (await this.#transport.write(request, options)).json;
  }

  /**
   * Stores the contents of these heaps, one after the other, without moving a byte. Several parts give no digest.
   * @param {string[]} parts @param {ConditionalOptions} [options] @returns {Promise<Contents>}
   */
  async compose(parts, options) {
    const request = { ...this.#request("compose", "POST", "/compose"), headers: ifRevision(options?.expectedRevision) };
    return (await this.#transport.write({ ...request, json: { parts } }, options)).json;
  }

  /**
   * Null if there are no contents.
   * @param {CallOptions} [options] @returns {Promise<HeapInfo | null>}
   */
  async info(options) {
    const answer = await this.#transport.find(this.#request("read", "HEAD"), options);
    if (!answer) return null;
    const [size, type] = [Number(answer.headers.get("Content-Length")), answer.headers.get("Content-Type")];
    return { heap: this.name, revision: answer.revision, size, digest: digestOf(answer.headers), type };
  }

  /**
   * The contents. When a node fails another one goes on, or fails the stream with Conflict if they were replaced.
   * Outside of browsers whole contents are checked against their digest.
   * @param {RangeOptions} options
   */
  stream(options = {}) {
    return streamOf(this.#pieces(options));
  }

  /**
   * All of `stream` in memory. Throws NotFound if there are no contents.
   * @param {RangeOptions} options
   */
  async read(options = {}) {
    const pieces = [];
    for await (const piece of this.#pieces(options)) pieces.push(piece);
    return new Uint8Array(await new Blob(pieces).arrayBuffer());
  }

  /**
   * Deletes contents and tags, and returns whether there were any.
   * @param {ConditionalOptions} [options]
   */
  async delete(options) {
    const request = { ...this.#request("delete", "DELETE"), headers: ifRevision(options?.expectedRevision) };
    return Boolean((await this.#transport.write(request, options)).json.deleted);
  }

  /** @param {CallOptions} [options] @returns {Promise<Tags>} */
  async tags(options) {
    return (await this.#transport.call(this.#request("read tags of", "GET", "/tags"), options)).json.tags;
  }

  /** @param {Tags} tags @param {WriteOptions} [options] @returns {Promise<Tags>} */
  async replaceTags(tags, options) {
    return (await this.#transport.write({ ...this.#request("tag", "PUT", "/tags"), json: tags }, options)).json.tags;
  }

  /**
   * Null removes a tag.
   * @param {Record<string, string | null>} tags @param {WriteOptions} [options] @returns {Promise<Tags>}
   */
  async mergeTags(tags, options) {
    return (await this.#transport.write({ ...this.#request("tag", "PATCH", "/tags"), json: tags }, options)).json.tags;
  }

  /** @param {RangeOptions} options */
  async *#pieces({ start = 0, end = Infinity, signal }) {
    if (!(start >= 0 && end >= start)) throw new RangeError(`start is ${start} and end ${end}: give 0 <= start <= end`);
    const hash = hasNodeModules && start === 0 && end === Infinity && (await nodeModule("crypto")).createHash("sha256");
    /** @type {import("./transport.js").Request} */
    const request = { ...this.#request("read", "GET"), isStream: true, accepts: ({ status }) => status === 416 };
    /** @type {Contents["revision"] | undefined} */
    let revision;
    let digest;
    for (let fruitless = 0; start < end; fruitless++) {
      if (fruitless > MOST_BROKEN_TRANSFERS) {
        throw new Unavailable(`${request.subject}: it breaks off at ${start}. Try later.`);
      }
      const headers = { ...ifRevision(revision), Range: `bytes=${start}-${end === Infinity ? "" : end - 1}` };
      const answer = await this.#transport.call({ ...request, headers }, { signal });
      if (!answer.stream) return;
      [revision, digest] = [answer.revision, digestOf(answer.headers)];
      let piece;
      try {
        const length = Number(answer.headers.get("Content-Length") ?? NaN);
        if (!(length <= end - start) || (answer.status === 200 && start > 0 && length > 0)) {
          throw new RaftdError(`${request.subject}: a proxy drops Range or Content-Length. Let it pass both.`);
        }
        end = start + length;
        while ((piece = await answer.stream.read(this.#transport.timeout))) {
          [start, fruitless] = [start + piece.length, 0];
          if (hash) hash.update(piece);
          yield piece;
        }
      } finally {
        answer.stream.close(!piece && start < end);
      }
    }
    if (hash && digest && hash.digest("hex") !== digest) {
      throw new RaftdError(`${request.subject}: the bytes that came do not have its digest. Read it again.`);
    }
  }

  /** @param {string} verb @param {string} method */
  #request(verb, method, rest = "") {
    return { subject: `${verb} heap ${this.name}`, method, path: `/v1/heaps/${segment(this.name)}${rest}` };
  }
}

/**
 * SHA-256 in hex.
 * @param {Headers} headers
 */
function digestOf(headers) {
  const field = headers.get("Repr-Digest");
  return field && toHex(fromBase64(field.split(":")[1]));
}
