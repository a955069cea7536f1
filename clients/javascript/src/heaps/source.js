// One pass over the source of an upload.

import { typeName } from "../core/arguments.js";
import { copyOf, isBinary } from "../core/wire.js";
import { changed, guardFile } from "./file-guard.js";

/** @typedef {string | ArrayBufferView | ArrayBuffer} Piece */
/** @typedef {Piece | Blob | ReadableStream<Piece> | AsyncIterable<Piece> | Iterable<Piece>} Readable */
/** @typedef {{ crypto: any, fs: any, stream: any }} NodeModules */

const PIECE_BYTES = 256 * 1024;
/** The streams and iterators that any upload has begun to read. Another pass would get only their remainder. */
const consumed = new WeakSet();
const REUSED = "the function returned a stream that was already read: it must open a new stream each time it is called";

/** Reads a source to its end, and fails if it can tell that the bytes are not the whole, unchanged source. */
export class Pass {
  /** The number of bytes read so far. */
  size = 0;
  /** @type {string | undefined} The SHA-256 of a complete pass, in hex. Browsers compute none. */
  digest;
  isComplete = false;
  #pieces;
  /** @type {Promise<IteratorResult<Uint8Array, undefined>> | undefined} */
  #first;

  /**
   * Begins to read at once: Node.js discards the output of a child that exits before anybody listens.
   * @param {() => unknown} open @param {NodeModules} [modules]
   * @param {number} fileSize Where to stop reading a file, which may have grown since an earlier pass.
   */
  constructor(open, modules, fileSize = Infinity) {
    this.#pieces = this.#read(open, modules, fileSize);
    this.#first = this.#pieces.next();
    // `next` reports the error.
    this.#first.catch(() => {});
  }

  /** The next piece, which the source can no longer modify. Undefined at the end. */
  async next() {
    const first = this.#first;
    this.#first = undefined;
    const step = await first;
    return step && step.value?.length !== 0 ? step.value : (await this.#pieces.next()).value;
  }

  /** Releases the source once its pending read has settled. */
  close() {
    this.#pieces.return(undefined).catch(() => {});
  }

  /**
   * @param {() => unknown} open @param {NodeModules | undefined} modules @param {number} fileSize
   * @returns {AsyncGenerator<Uint8Array, undefined>}
   */
  async *#read(open, modules, fileSize) {
    const opened = /** @type {any} */ (await open());
    const pieces = opened instanceof Owned ? [opened.bytes] : encoded(iterableOf(opened));
    const wasRead = opened.readableDidRead ?? (opened.getReader && modules?.stream.isDisturbed?.(opened));
    const checkFile = modules && guardFile(opened, modules);
    const hash = modules?.crypto.createHash("sha256");
    if (opened.getReader) yield* untilNeeded(opened);
    for await (const read of pieces) {
      const bytes = checkFile ? read.subarray(0, fileSize - this.size) : read;
      this.size += bytes.length;
      if (opened instanceof Blob && this.size > opened.size) break;
      for (let start = 0; start < bytes.length; start += PIECE_BYTES) {
        const piece = bytes.subarray(start, start + PIECE_BYTES);
        hash?.update(piece);
        yield piece;
      }
      if (bytes.length < read.length) break;
    }
    if (wasRead && this.size === 0) throw new TypeError(REUSED);
    if (opened instanceof Blob && this.size !== opened.size) throw changed("the file of the Blob");
    const digest = hash?.digest("hex");
    await checkFile?.(digest);
    this.digest = digest;
    this.isComplete = true;
    return undefined;
  }
}

/**
 * Puts off the first read of a web stream, which loses nothing by waiting, and may need a connection of its own.
 * @param {ReadableStream} source
 */
function* untilNeeded(source) {
  let isNeeded = false;
  try {
    yield new Uint8Array();
    isNeeded = true;
  } finally {
    if (!isNeeded) source.cancel().catch(() => {});
  }
}

/** Bytes that only the client refers to, so that a pass need not copy them. */
export class Owned {
  /** @param {Piece} value */
  constructor(value) {
    this.bytes = copyOf(value);
  }
}

/** @param {any} opened @returns {AsyncIterable<unknown> | Iterable<unknown>} */
function iterableOf(opened) {
  if (typeof opened === "string" || isBinary(opened)) return [opened];
  if (opened instanceof Blob) return iterableOf(opened.stream());
  if (!opened?.getReader && !opened?.[Symbol.asyncIterator] && !opened?.[Symbol.iterator]) {
    const accepted = "a stream, an iterable of strings or bytes, a string, bytes or a Blob";
    throw new TypeError(`the function must return ${accepted}, but returned ${typeName(opened)}`);
  }
  if (consumed.has(opened)) throw new TypeError(REUSED);
  if (opened.getReader || opened.pipe || opened.next) consumed.add(opened);
  return opened[Symbol.asyncIterator] || opened[Symbol.iterator] ? opened : readerOf(opened);
}

/**
 * For browsers whose streams are not iterable.
 * @param {ReadableStream} stream
 */
async function* readerOf(stream) {
  const reader = stream.getReader();
  try {
    for (let step = await reader.read(); !step.done; step = await reader.read()) yield step.value;
  } finally {
    reader.cancel().catch(() => {});
  }
}

/**
 * Copies each piece, since a source may reuse its buffer. A surrogate pair may span two strings.
 * @param {AsyncIterable<any> | Iterable<any>} pieces
 */
async function* encoded(pieces) {
  let pending = "";
  for await (const piece of pieces) {
    if (typeof piece === "string") {
      const text = pending + piece;
      pending = /[\uD800-\uDBFF]/.test(text.slice(-1)) ? text.slice(-1) : "";
      yield copyOf(text.slice(0, text.length - pending.length));
      continue;
    }
    if (!isBinary(piece)) throw new TypeError(`a stream must yield strings or bytes, but yielded ${typeName(piece)}`);
    const bytes = copyOf(piece);
    if (pending) yield copyOf(pending);
    pending = "";
    yield bytes;
  }
  if (pending) yield copyOf(pending);
}
