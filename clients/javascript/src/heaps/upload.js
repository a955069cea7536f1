// The body of a heap's write. Each attempt reads it from the start, and completes only with the same bytes.

import { RaftdError, SourceChanged } from "../base/errors.js";
import { hasNodeModules, nodeModule } from "../base/runtime.js";
import { sleep } from "../base/time.js";
import { typeName } from "../core/arguments.js";
import { isBinary } from "../core/wire.js";
import { Owned, Pass } from "./source.js";

/** @typedef {import("./source.js").Readable} Readable */
/** @typedef {import("./source.js").Piece | Blob | (() => Readable | Promise<Readable>)} Source */
/** @typedef {import("../core/exchange.js").Observer} Observer */

const LONGEST_STORING_SECONDS = 30;
const SLOWEST_BYTES_A_SECOND = 100_000;
/** No setting of --max-heap-size allows more. */
const LARGEST_HEAP_BYTES = 16 * 2 ** 30;
/** After so many bytes without I/O, timers get their turn. */
const BYTES_PER_TURN = 4 * 2 ** 20;

export class Upload {
  /** @type {unknown} What reading the source has thrown. No other node can help with that. */
  failure;
  /** True while the source, and not the network, holds up the upload. */
  isWaitingForSource = false;
  /** False until a complete body may have been sent. Until then, nothing can have been stored. */
  wasSentWhole = !hasNodeModules;
  #source;
  /** @type {import("./source.js").NodeModules | undefined} */
  #modules;
  /** @type {Pass | undefined} The first pass over a function's source. It defines what the caller meant. */
  #reference;
  /** @type {Pass | undefined} The pass of the latest attempt that got a connection. */
  #current;
  #isClosed = false;

  /**
   * Copies bytes at once, so that the caller may reuse its buffer.
   * @param {Source} source
   */
  constructor(source) {
    if (typeof source === "string" || isBinary(source)) this.#source = new Owned(source);
    else if (source instanceof Blob || typeof source === "function") this.#source = source;
    else {
      const accepted = "a string, bytes, a Blob, or a function that opens a stream for each attempt";
      throw new TypeError(`the contents of a heap must be ${accepted}, but got ${typeName(source)}`);
    }
  }

  /**
   * Call it before the first attempt.
   * @param {AbortSignal} [signal] Ends the collection of a stream.
   */
  async prepare(signal) {
    if (hasNodeModules) {
      const [crypto, fs, stream] = await Promise.all(["crypto", "fs", "stream"].map(nodeModule));
      this.#modules = { crypto, fs, stream };
      if (typeof this.#source !== "function" || signal?.aborted) return;
      this.#reference = new Pass(this.#source, this.#modules);
    } else if (typeof this.#source === "function") {
      // Browsers send no streams over HTTP/1.1.
      const pass = this.#current = new Pass(this.#source);
      const pieces = [];
      for (let piece; !signal?.aborted && (piece = await pass.next());) pieces.push(piece);
      this.#source = new Blob(pieces);
    }
  }

  /** The body for a browser. */
  get whole() {
    return this.#source instanceof Owned ? this.#source.bytes : /** @type {Blob} */ (this.#source);
  }

  /** Undefined for a stream. */
  get size() {
    if (typeof this.#source === "function") return undefined;
    return this.#source instanceof Owned ? this.#source.bytes.length : this.#source.size;
  }

  /** The seconds that a node may need to store it: one a MiB. A browser shows no progress, so there sending counts. */
  get wait() {
    const size = this.size ?? Infinity;
    return Math.floor(
      hasNodeModules ? Math.min(size / 2 ** 20, LONGEST_STORING_SECONDS) : size / SLOWEST_BYTES_A_SECOND,
    );
  }

  /**
   * Before a retry, reads the rest of the first pass to learn its size and digest. Comparing only what was sent would
   * not do: the remainder of a stream can begin like the stream, with a gzip header or with zeros.
   * @param {Observer} observer
   */
  async finishReference(observer) {
    const pass = this.#current && this.#reference;
    for (let unbroken = 0; pass && !pass.isComplete && !this.#isClosed;) {
      if (pass.size > LARGEST_HEAP_BYTES) throw new RangeError("the source is larger than any heap: does it end?");
      const piece = await this.#next(pass, observer);
      if (!piece) break;
      observer.onProgress();
      unbroken += piece.length;
      if (unbroken < BYTES_PER_TURN) continue;
      unbroken = 0;
      await sleep(0);
    }
    if (this.failure) throw this.failure;
  }

  /**
   * The body of one attempt. It throws instead of completing a body that is not the source, and the server stores
   * nothing of an incomplete one.
   * @param {Observer} observer
   */
  async *pieces(observer) {
    const source = this.#source;
    if (this.#current !== this.#reference) this.#current?.close();
    const unused = this.#current ? undefined : this.#reference;
    const pass = this.#current = unused ??
      new Pass(typeof source === "function" ? source : () => source, this.#modules, this.#reference?.size);
    let count = 0;
    // With a Content-Length, the last byte completes the body. It is held back until the checks have passed.
    let last;
    for (let piece; (piece = await this.#next(pass, observer));) {
      observer.onProgress();
      count += piece.length;
      if (count === this.size) last = piece;
      else yield piece;
    }
    if (!pass.isComplete || count !== pass.size) throw new Error("the attempt was abandoned");
    const reference = this.#reference ?? pass;
    if (!reference.isComplete || pass.size !== reference.size || pass.digest !== reference.digest) {
      throw this.failure = new SourceChanged(
        `the upload was retried, but the source returned different bytes (${pass.size}, at first ${reference.size}). ` +
          "The function must return the same bytes each time: save a stream that can be read only once to a file.",
      );
    }
    this.wasSentWhole = true;
    if (last) yield last;
  }

  /**
   * Throws unless the server has stored what was sent.
   * @param {string} subject @param {{ size: number, digest?: string | null }} stored
   */
  confirm(subject, { size, digest }) {
    const sent = this.#current?.isComplete ? this.#current : { size: this.size, digest: undefined };
    if (size === sent.size && (!digest || !sent.digest || digest === sent.digest)) return;
    throw new RaftdError(
      `${subject}: the server reports ${size} bytes that are not the ones sent. ` +
        "Check for a proxy that changes request bodies, then write the heap again.",
      { outcomeUnknown: true },
    );
  }

  /** Releases the source. */
  close() {
    this.#isClosed = true;
    this.#reference?.close();
    this.#current?.close();
  }

  /** @param {Pass} pass @param {Observer} observer */
  async #next(pass, { slot }) {
    this.isWaitingForSource = true;
    slot.pause();
    try {
      return await pass.next();
    } catch (error) {
      throw this.failure = error ?? new Error("the source failed without a reason");
    } finally {
      this.isWaitingForSource = false;
      slot.resume();
    }
  }
}
