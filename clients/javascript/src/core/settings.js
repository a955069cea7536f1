// Addresses, tokens and CA certificates as they come from files and environment variables.

import { hasNodeModules } from "../base/runtime.js";
import { typeName } from "./arguments.js";

const QUOTED = /^(["']).*\1$/s;
const CERTIFICATE = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----(.*?)-----END \1-----/gs;

/**
 * The base URL of a node, without a trailing slash.
 * @param {unknown} given
 */
export function addressOf(given) {
  const example = "use the form https://10.0.0.1:8001";
  if (given === undefined) throw new TypeError(`an address is undefined: is its environment variable set? ${example}`);
  const isUrlObject = typeof given === "object" && given !== null && !ArrayBuffer.isView(given);
  const address = textOf("an address", isUrlObject ? String(given) : given);
  const invalid = (/** @type {string} */ advice) =>
    new TypeError(`${JSON.stringify(address)} is not a node address: ${advice}`);
  if (QUOTED.test(address)) throw invalid("remove the quotes around it");
  if (/[\s,;]https?:\/\//i.test(address)) throw invalid("split the list, and call new Client(...addresses)");
  if (!/^https?:\/\/[^/]/i.test(address)) throw invalid(example);
  let url;
  try {
    url = new URL(address);
  } catch {
    throw invalid(`its host or port is malformed; ${example}`);
  }
  if (/[?#]/.test(address)) throw invalid(`it has a query or a fragment; use ${url.origin}`);
  return url.href.replace(/\/+$/, "");
}

/**
 * A bearer token. No message contains it.
 * @param {unknown} given
 */
export function tokenOf(given) {
  const token = textOf("the token", given);
  const invalid = (/** @type {string} */ problem) => new TypeError(`the token ${problem}`);
  if (token === "") throw invalid("is empty: check its file or environment variable");
  if (QUOTED.test(token)) throw invalid("is in quotes: remove them");
  if (/^Bearer\s/i.test(token)) throw invalid('begins with "Bearer": pass only what follows');
  if (/[\r\n]/.test(token)) throw invalid("has more than one line: pass only the line with the token");
  if (!/^[!-~]+$/.test(token)) throw invalid("contains a space, or an invisible or non-ASCII character: copy it again");
  return token;
}

/**
 * The certificates in a PEM text, in the strict layout that every TLS library reads.
 * @param {unknown} given
 */
export function authorityOf(given) {
  if (!hasNodeModules) throw new TypeError("a browser takes no authority: add the CA to its trust store instead");
  const text = textOf("authority", given);
  if (!text.includes("BEGIN CERTIFICATE")) {
    throw new TypeError("authority has no BEGIN CERTIFICATE line: pass the text of the CA's PEM file, not its name");
  }
  // Environment variables often have a literal \n in place of each line break.
  const blocks = Array.from(text.matchAll(CERTIFICATE), ([, label, body]) => {
    return { label, base64: body.replace(/\\[rn]|\s/g, "") };
  }).filter(({ base64 }) => /^[A-Za-z0-9+/]+={0,2}$/.test(base64));
  if (blocks.length === 0) {
    throw new TypeError("the certificate in authority is truncated or damaged: copy the whole PEM file again");
  }
  return blocks.map(({ label, base64 }) =>
    `-----BEGIN ${label}-----\n${base64.replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`
  ).join("");
}

/**
 * Text without a byte order mark and surrounding white space. Bytes may be UTF-8 or UTF-16.
 * @param {string} name @param {unknown} given
 */
function textOf(name, given) {
  const text = ArrayBuffer.isView(given) ? decode(given) : given;
  if (typeof text !== "string") throw new TypeError(`${name} must be a string or bytes, but got ${typeName(given)}`);
  if (text.includes("\0")) {
    throw new TypeError(`${name} is binary, or UTF-16 that was read as UTF-8: save its file as UTF-8 text`);
  }
  // `trim` removes U+FEFF. The other form is the UTF-8 mark read as Latin-1.
  return text.replace(/^\xEF\xBB\xBF/, "").trim();
}

/** @param {ArrayBufferView} view */
function decode({ buffer, byteOffset, byteLength }) {
  const bytes = new Uint8Array(buffer, byteOffset, byteLength);
  if (bytes[0] === 0xFE && bytes[1] === 0xFF) return new TextDecoder("utf-16be").decode(bytes);
  return new TextDecoder(bytes[0] === 0xFF && bytes[1] === 0xFE ? "utf-16le" : "utf-8").decode(bytes);
}
