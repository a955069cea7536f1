// The body of a heap's write. Each attempt reads it from the start.

import { hasNodeModules, streamOf } from "./runtime.js";
import { bytesOf } from "./wire.js";

/** @typedef {string | Uint8Array | Blob | (() => ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>)} Source */

const PIECE_SIZE = 256 * 1024;
const LONGEST_STORING_SECONDS = 30;
const SLOWEST_BYTES_A_SECOND = 100_000;

export class Upload {
  /** @type {unknown} What reading the source has thrown. No other node can help with that. */
  failure;
  /** @type {unknown} */
  #opened;

  /** @param {Source} source */
  static async of(source) {
    if (typeof source === "string" || ArrayBuffer.isView(source)) return new Upload(bytesOf(source));
    if (!(source instanceof Blob) && typeof source !== "function") {
      throw new TypeError("give a string, a Uint8Array, a Blob, or a function that opens a stream for each attempt");
    }
    const upload = new Upload(source);
    if (hasNodeModules || source instanceof Blob) return upload;
    // Browsers send no streams over HTTP/1.1.
    return new Upload(await new Response(streamOf(upload.pieces(() => {}))).blob());
  }

  /** @param {Exclude<Source, string>} source */
  constructor(source) {
    this.source = source;
    this.size = source instanceof Blob ? source.size : source instanceof Uint8Array ? source.length : undefined;
  }

  /** The seconds that a node may need to store it: one a MiB. A browser shows no progress, so there sending counts. */
  get wait() {
    const size = this.size ?? Infinity;
    return Math.floor(
      hasNodeModules ? Math.min(size / 2 ** 20, LONGEST_STORING_SECONDS) : size / SLOWEST_BYTES_A_SECOND,
    );
  }

  /** @param {() => void} onProgress */
  async *pieces(onProgress) {
    for await (const bytes of this.#read()) {
      for (let start = 0; start < bytes.length; start += PIECE_SIZE) {
        onProgress();
        yield bytes.subarray(start, start + PIECE_SIZE);
      }
    }
  }

  async *#read() {
    const { source } = this;
    try {
      const opened = source instanceof Blob ? source.stream() : source instanceof Uint8Array ? [source] : source();
      // A stream that was read in part would store only its rest.
      if (opened === this.#opened) throw new TypeError("the function must open a new stream each time it is called");
      this.#opened = opened;
      for await (const piece of /** @type {AsyncIterable<Uint8Array>} */ (opened)) yield bytesOf(piece);
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }
}
