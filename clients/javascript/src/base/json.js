// JSON beyond what `JSON.parse` and `JSON.stringify` preserve: large integers, NaN and Infinity.

/** @typedef {number | bigint} Integer A revision or a token: a bigint only beyond 2^53. */

/** The server's limit for the nesting within `data`. */
const MAX_DEPTH = 48;
/** Objects whose contents `JSON.stringify` drops or garbles. */
const NOT_JSON = /^(Map|Set|Promise|Blob|File|ArrayBuffer|DataView|ReadableStream|\w+\d\w*Array)$/;
const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * Integers beyond 2^53 become bigints.
 * @param {string} text @returns {any}
 */
export function parse(text) {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return parseTokens(text, /"|-?\d[\d.eE+-]*/g);
}

/**
 * Like `parse`, and accepts NaN and Infinity as Python writes them. Text that is not JSON is returned as it is.
 * @param {string} text @returns {any}
 */
export function parseLeniently(text) {
  try {
    return parseTokens(text, /"|-?\d[\d.eE+-]*|NaN|-?Infinity/g);
  } catch (error) {
    if (error instanceof SyntaxError) return text;
    throw error;
  }
}

/**
 * Uses neither a reviver nor a pattern for whole strings: both overflow the stack on large documents.
 * @param {string} text @param {RegExp} tokens Matches an opening quote or a number.
 */
function parseTokens(text, tokens) {
  const mark = newMark();
  let marked = "";
  let copied = 0;
  for (let match; (match = tokens.exec(text));) {
    const [token] = match;
    if (token === '"') {
      tokens.lastIndex = endOfString(text, tokens.lastIndex);
    } else if (/^-?\d+$/.test(token) ? !Number.isSafeInteger(Number(token)) : !/\d/.test(token)) {
      marked += `${text.slice(copied, match.index)}{"${mark}":"${token}"}`;
      copied = tokens.lastIndex;
    }
  }
  if (copied === 0) return JSON.parse(text);
  return replaceValues(JSON.parse(marked + text.slice(copied)), (value) => {
    const token = value?.[mark];
    if (token === undefined) return value;
    return /\d/.test(token) ? BigInt(token) : Number(token);
  });
}

/**
 * The position after the closing quote.
 * @param {string} text @param {number} start The position after the opening quote.
 */
function endOfString(text, start) {
  for (let quote = text.indexOf('"', start); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text[quote - backslashes - 1] === "\\") backslashes++;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}

/**
 * Replaces every value of a parsed document in place, and returns the document.
 * @param {any} document @param {(value: any) => unknown} replace @returns {any}
 */
export function replaceValues(document, replace) {
  const root = [document];
  /** @type {any[]} */
  const pending = [root];
  for (let holder; (holder = pending.pop());) {
    for (const name of Object.keys(holder)) {
      const value = holder[name] = replace(holder[name]);
      if (typeof value === "object" && value !== null) pending.push(value);
    }
  }
  return root[0];
}

/**
 * JSON that takes a bigint.
 * @param {unknown} document
 */
export function stringify(document) {
  try {
    // Several times as fast as with a replacer, and a bigint is rare.
    return JSON.stringify(document);
  } catch {
    const mark = newMark();
    return unmark(JSON.stringify(document, (_, value) => typeof value === "bigint" ? `${mark}:${value}` : value), mark);
  }
}

/**
 * Text from which `parseLeniently` restores every number, with the count of its values, and whether it is strict JSON
 * by the server's rules.
 * @param {unknown} document
 */
export function encode(document) {
  const mark = newMark();
  /** @type {unknown[]} */
  const ancestors = [];
  let values = 0;
  let isStrict = true;
  const text = JSON.stringify(document, function (name, value) {
    values++;
    const type = value?.[Symbol.toStringTag];
    if (type && NOT_JSON.test(type)) {
      throw new TypeError(
        `data must be a JSON value, but contains a ${type}: convert it to an object, array or string`,
      );
    }
    while (ancestors.length > 0 && ancestors.at(-1) !== this) ancestors.pop();
    if (typeof value === "object" && value !== null && ancestors.push(value) > MAX_DEPTH) isStrict = false;
    if (!isWellFormed(name) || (typeof value === "string" && !isWellFormed(value))) isStrict = false;
    if (typeof value === "bigint") return `${mark}:${value}`;
    if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    isStrict &&= Number.isFinite(value);
    // Without the exponent it would be read as a bigint.
    return `${mark}:${value.toExponential()}`;
  });
  if (text === undefined) throw new TypeError(`data must be a JSON value, but got ${typeof document}`);
  return { text: unmark(text, mark), values, isStrict };
}

/**
 * False if text from `encode` has NaN or Infinity.
 * @param {string} text
 */
export const isJson = (text) => !/NaN|Infinity/.test(text.replace(/\\./g, "").replace(/"[^"]*"/g, ""));

/** @param {string} text */
export const isWellFormed = (text) => !LONE_SURROGATE.test(text);

/** Text that no document has by chance. */
function newMark() {
  return `number${Math.random()}${Math.random()}`;
}

/** @param {string} text @param {string} mark */
function unmark(text, mark) {
  return text.includes(mark) ? text.replace(new RegExp(`"${mark}:([^"]+)"`, "g"), "$1") : text;
}
