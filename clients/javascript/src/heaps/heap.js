// The contents and the tags of heaps.

import { RaftdError, Unavailable } from "../base/errors.js";
import { hasNodeModules, nodeModule, streamOf } from "../base/runtime.js";
import { forwardAbort } from "../base/time.js";
import { check, NAMES, TAG_CHANGES, TAGS } from "../core/arguments.js";
import { checkOptions } from "../core/options.js";
import { MOST_BROKEN_TRANSFERS } from "../core/transport.js";
import { fromBase64, ifRevision, segment, toHex } from "../core/wire.js";
import { Upload } from "./upload.js";

/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../core/transport.js").WriteOptions} WriteOptions */
/** @typedef {import("../core/transport.js").ConditionalOptions} ConditionalOptions */
/** @typedef {CallOptions & { start?: number, end?: number }} RangeOptions As for `slice`: without the byte at `end`. */
/** @typedef {Record<string, string>} Tags */
/** @typedef {{ revision: import("../base/json.js").Integer, size: number, digest: string | null }} Contents */
/** @typedef {Contents & { heap: string, type: string | null }} HeapInfo */

/** A smaller upload is an ordinary call, so it does not queue behind long transfers. */
const SMALL_UPLOAD_BYTES = 2 ** 20;
/**
 * Asks proxies not to compress. A page cannot set Accept-Encoding, but browsers do so for a request with a range.
 * @type {Record<string, string>}
 */
const UNCOMPRESSED = hasNodeModules ? { "Accept-Encoding": "identity" } : { Range: "bytes=0-" };

/** A named blob with tags, created by its first write. Methods that change tags return the resulting tags. */
export class Heap {
  #transport;

  /** @param {import("../core/transport.js").Transport} transport @param {string} name */
  constructor(transport, name) {
    this.#transport = transport;
    this.name = name;
  }

  /**
   * Stores text, bytes, a Blob, or the stream that a function opens. After a failover, the source is read again.
   * Throws SourceChanged if it then returns different bytes, or if its file changes during the upload.
   * @param {import("./upload.js").Source} source @param {ConditionalOptions & { type?: string }} options
   * @returns {Promise<Contents>}
   */
  async write(source, options = {}) {
    options = checkOptions("Heap.write", options);
    const { type, lease, idempotencyKey, signal } = options;
    const request = this.#request("write", "PUT", ["size"]);
    const upload = new Upload(source);
    try {
      await upload.prepare(signal);
      const { size = Infinity, wait } = upload;
      const headers = {
        ...ifRevision(options.ifRevision),
        ...size < Infinity && { "Content-Length": String(size) },
        "Content-Type": type || (source instanceof Blob && source.type) || "application/octet-stream",
      };
      const lane = size < SMALL_UPLOAD_BYTES ? "calls" : "uploads";
      const sent = this.#transport.write({ ...request, headers, upload, wait, lane }, {
        lease,
        idempotencyKey,
        signal,
      });
      const { json } = await sent;
      upload.confirm(request.subject, json);
      return json;
    } finally {
      upload.close();
    }
  }

  /**
   * Stores the concatenation of these heaps without copying data. With several parts, the result has no digest.
   * @param {string[]} parts @param {ConditionalOptions} [options] @returns {Promise<Contents>}
   */
  async compose(parts, options) {
    check("parts", parts, NAMES);
    options = checkOptions("Heap.compose", options);
    const request = this.#request("compose", "POST", ["size", "revision"], "/compose");
    const headers = ifRevision(options.ifRevision);
    return (await this.#transport.write({ ...request, headers, json: { parts } }, options)).json;
  }

  /**
   * Returns the size, digest, type and revision of the contents, or null if there are no contents.
   * @param {CallOptions} [options] @returns {Promise<HeapInfo | null>}
   */
  async info(options) {
    checkOptions("Heap.info", options);
    const answer = await this.#transport.find({ ...this.#contentsRequest("HEAD"), headers: UNCOMPRESSED }, options);
    if (!answer) return null;
    const { status, headers, revision } = answer;
    const size = status === 200 ? rangeOf(answer)?.length : undefined;
    if (size === undefined) return this.#listedInfo(options);
    return { heap: this.name, revision, size, digest: digestOf(headers), type: headers.get("Content-Type") };
  }

  /**
   * The same from the list of heaps, for when a proxy has changed the headers. A name sorts first among its prefix.
   * @param {CallOptions} [options] @returns {Promise<HeapInfo | null>}
   */
  async #listedInfo(options) {
    const query = { prefix: this.name, contents: true, limit: 1 };
    const request = { ...this.#request("read", "GET", ["results", "next"]), path: "/v1/heaps", query };
    for await (
      const { heap, revision, size, digest, type } of this.#transport.items(request, (page) => page.results, options)
    ) {
      return heap === this.name ? { heap, revision, size, digest, type } : null;
    }
    return null;
  }

  /**
   * Streams the contents, and resumes at another node when one fails. Fails with Conflict if they were replaced.
   * Except in browsers, a full read is verified against the digest.
   * @param {RangeOptions} options
   */
  stream(options = {}) {
    const stop = new AbortController();
    return streamOf(this.#pieces("Heap.stream", options, stop), () => stop.abort());
  }

  /**
   * Like `stream`, but returns all bytes at once. Throws NotFound if there are no contents.
   * @param {RangeOptions} options
   */
  async read(options = {}) {
    const pieces = [];
    for await (const piece of this.#pieces("Heap.read", options, new AbortController())) pieces.push(piece);
    return new Uint8Array(await new Blob(pieces).arrayBuffer());
  }

  /**
   * Deletes contents and tags, and returns whether there were any.
   * @param {ConditionalOptions} [options]
   */
  async delete(options) {
    options = checkOptions("Heap.delete", options);
    const headers = ifRevision(options.ifRevision);
    const request = { ...this.#request("delete", "DELETE", ["deleted", "revision"]), headers };
    return Boolean((await this.#transport.write(request, options)).json.deleted);
  }

  /** @param {CallOptions} [options] @returns {Promise<Tags>} */
  async tags(options) {
    checkOptions("Heap.tags", options);
    return (await this.#transport.call(this.#request("read tags of", "GET", ["tags"], "/tags"), options)).json.tags;
  }

  /** @param {Tags} tags @param {WriteOptions} [options] @returns {Promise<Tags>} */
  async replaceTags(tags, options) {
    check("tags", tags, TAGS);
    return await this.#writeTags("PUT", tags, checkOptions("Heap.replaceTags", options));
  }

  /**
   * Sets these tags and keeps the others. A value of null removes a tag.
   * @param {Record<string, string | null>} tags @param {WriteOptions} [options] @returns {Promise<Tags>}
   */
  async mergeTags(tags, options) {
    check("tags", tags, TAG_CHANGES);
    return await this.#writeTags("PATCH", tags, checkOptions("Heap.mergeTags", options));
  }

  /** @param {string} method @param {object} json @param {WriteOptions} [options] @returns {Promise<Tags>} */
  async #writeTags(method, json, options) {
    return (await this.#transport.write({ ...this.#request("tag", method, ["tags"], "/tags"), json }, options)).json
      .tags;
  }

  /**
   * @param {"Heap.stream" | "Heap.read"} call @param {RangeOptions} options
   * @param {AbortController} stop Ends the download, also while it is queued.
   */
  async *#pieces(call, options, stop) {
    checkOptions(call, options);
    const [start, end] = [Number(options.start ?? 0), Number(options.end ?? Infinity)];
    if (!(start >= 0 && end >= start)) throw new RangeError(`start is ${start} and end ${end}: give 0 <= start <= end`);
    const stopForwarding = forwardAbort(options.signal, stop);
    try {
      yield* this.#download(start, end, stop.signal);
    } finally {
      stopForwarding();
    }
  }

  /** @param {number} start @param {number} end @param {AbortSignal} signal */
  async *#download(start, end, signal) {
    const hash = hasNodeModules && start === 0 && end === Infinity && (await nodeModule("crypto")).createHash("sha256");
    /** @type {import("../core/transport.js").Request} */
    const request = {
      ...this.#contentsRequest("GET"),
      lane: "downloads",
      isStream: true,
      accepts: ({ status }) => status === 416,
    };
    /** @type {Contents["revision"] | undefined} */
    let revision;
    let digest;
    for (let fruitless = 0; start < end; fruitless++) {
      if (fruitless > MOST_BROKEN_TRANSFERS) {
        throw new Unavailable(`${request.subject}: the download stalls at byte ${start}. Retry later.`);
      }
      const headers = { ...ifRevision(revision), Range: `bytes=${start}-${end === Infinity ? "" : end - 1}` };
      const answer = await this.#transport.call({ ...request, headers }, { signal });
      if (!answer.stream) return;
      let piece;
      try {
        [revision, digest] = [answer.revision, digestOf(answer.headers)];
        const range = rangeOf(answer);
        if (!range || range.length > end - start || (range.start !== start && range.length > 0)) {
          throw new RaftdError(`${request.subject}: a proxy drops Range or Content-Length. Let it pass both.`);
        }
        end = start + range.length;
        while ((piece = await answer.stream.read(this.#transport.timeout))) {
          [start, fruitless] = [start + piece.length, 0];
          if (start > end) throw new RaftdError(`${request.subject}: a proxy changes the contents. Exempt /v1/heaps.`);
          if (hash) hash.update(piece);
          yield piece;
        }
      } finally {
        answer.stream.close(!piece && start < end && !signal.aborted);
      }
    }
    if (hash && digest && hash.digest("hex") !== digest) {
      throw new RaftdError(`${request.subject}: the received bytes do not match its digest. Read it again.`);
    }
  }

  /** @param {string} method */
  #contentsRequest(method) {
    /** @type {import("../core/responses.js").Resource} */
    const about = { kind: "heap", name: this.name };
    return { ...this.#request("read", method, "bytes"), about };
  }

  /** @param {string} verb @param {string} method @param {import("../core/responses.js").Expectation} expects */
  #request(verb, method, expects, rest = "") {
    const path = `/v1/heaps/${segment(this.name)}${rest}`;
    return { subject: `${verb} heap ${this.name}`, method, path, expects };
  }
}

/**
 * The part of the contents that a response has. Undefined if a proxy has removed or changed its length.
 * @param {import("../core/wire.js").Answer} answer
 */
function rangeOf({ status, headers }) {
  if (status === 206) {
    const [, first, last] = headers.get("Content-Range")?.match(/^bytes (\d+)-(\d+)\//) ?? [];
    return first ? { start: Number(first), length: Number(last) - Number(first) + 1 } : undefined;
  }
  const length = headers.get("Content-Length");
  const isEncoded = (headers.get("Content-Encoding") ?? "identity") !== "identity";
  return length === null || isEncoded ? undefined : { start: 0, length: Number(length) };
}

/**
 * SHA-256 in hex.
 * @param {Pick<Headers, "get">} headers
 */
function digestOf(headers) {
  const base64 = headers.get("Repr-Digest")?.match(/sha-256=:([^:]+):/)?.[1];
  return base64 ? toHex(fromBase64(base64)) : null;
}
