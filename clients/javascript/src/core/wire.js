// How names, values and numbers are written in requests and answers.

import { parse } from "../base/json.js";
import { typeName } from "./arguments.js";

/** @typedef {import("../base/json.js").Integer} Integer */

export const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * A name as one part of a path.
 * @param {string} name
 */
export function segment(name) {
  if (typeof name !== "string") throw new TypeError(`a key or name must be a string, but got ${typeName(name)}`);
  if (["", ".", ".."].includes(name)) throw new RangeError(`a URL cannot have the name "${name}": choose another`);
  return percentEncoded(name);
}

/** @param {string} text */
export function percentEncoded(text) {
  try {
    return encodeURIComponent(text);
  } catch {
    throw new TypeError(`${JSON.stringify(text)} has half of a surrogate pair: pass well-formed Unicode`);
  }
}

/**
 * Leaves out what is undefined. An array repeats its parameter.
 * @param {Record<string, unknown>} parameters
 */
export function query(parameters) {
  const pairs = Object.entries(parameters).flatMap(([name, values]) =>
    [values ?? []].flat().map((value) => `${name}=${percentEncoded(String(value))}`)
  );
  return pairs.length ? `?${pairs.join("&")}` : "";
}

/** @param {Integer | "*"} [revision] 0: nothing must be there; "*": something. @returns {Record<string, string>} */
export function ifRevision(revision) {
  if (revision === undefined) return {};
  if (revision === "*") return { "If-Match": "*" };
  return Number(revision) === 0 ? { "If-None-Match": "*" } : { "If-Match": `"${revision}"` };
}

/** @param {unknown} value @returns {value is ArrayBufferView | ArrayBuffer} */
export function isBinary(value) {
  return ArrayBuffer.isView(value) || /ArrayBuffer]$/.test(Object.prototype.toString.call(value));
}

/**
 * The bytes of a value as they are now. Later changes to its buffer do not affect them.
 * @param {string | ArrayBufferView | ArrayBuffer} value
 */
export function copyOf(value) {
  if (typeof value === "string") return new TextEncoder().encode(value);
  if (!isBinary(value)) {
    throw new TypeError(`a value must be a string or bytes, but got ${typeName(value)}: serialize it first`);
  }
  let bytes;
  try {
    // A view that has lost its memory reports a length of 0, but its methods throw.
    /** @type {Partial<Uint8Array>} */ (value).at?.(0);
    bytes = ArrayBuffer.isView(value)
      ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
      : new Uint8Array(value);
  } catch (cause) {
    throw new TypeError("the buffer was detached or shrunk: pass its bytes before you transfer or resize it", {
      cause,
    });
  }
  return bytes.slice();
}

/**
 * The members of a request with this JSON text.
 * @param {string} text
 */
export const jsonBody = (text) => ({ body: copyOf(text), headers: { "Content-Type": "application/json" } });

/** @param {Uint8Array} bytes */
export const toHex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * A callback for each byte would take twenty times as long, here and in `toBase64`.
 * @param {string} text
 */
export function fromBase64(text) {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let index = 0; index < bytes.length; index++) bytes[index] = binary.charCodeAt(index);
  return bytes;
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  let binary = "";
  // The number of arguments is limited by the stack.
  for (let start = 0; start < bytes.length; start += 4096) {
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(start, start + 4096));
  }
  return btoa(binary);
}

/** What a node has answered. */
export class Answer {
  /** @type {any} */
  #json;

  /**
   * @param {import("../http/node-http.js").ResponseHead} response @param {Uint8Array} bytes
   * @param {import("../http/sse.js").Stream} [stream]
   */
  constructor(response, bytes, stream) {
    this.status = response.status;
    this.headers = response.headers;
    this.bytes = bytes;
    this.stream = stream;
  }

  /** False for a proxy's own page, another server, a cluster port, and a node that is older than this client. */
  get isFromNode() {
    return this.headers.get("Raftd-Version") !== null;
  }

  get json() {
    return this.#json ??= parse(decoder.decode(this.bytes));
  }

  /** @returns {Integer} */
  get revision() {
    return parse(String(this.headers.get("ETag")).replace(/\D/g, ""));
  }

  /** Like `json`, but undefined for another body. A proxy, or a port with TLS, does not answer in JSON. */
  get document() {
    try {
      return this.json;
    } catch {
      return undefined;
    }
  }

  /** @returns {string | undefined} The code of an error in raftd's format. */
  get code() {
    const { error, code } = this.document ?? {};
    return typeof error === "string" && typeof code === "string" ? code : undefined;
  }

  /** `{ error, code }` and more. */
  get failure() {
    if (this.document?.error) return this.json;
    const line = this.headers.get("Content-Type")?.startsWith("text/plain") &&
      decoder.decode(this.bytes).split("\n")[0];
    return { error: line || `HTTP status ${this.status}` };
  }
}
