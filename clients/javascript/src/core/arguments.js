// Type checks of the public methods' arguments. Ranges and formats are left to the server.

/** @typedef {[accepted: string, test: (value: any) => boolean]} Type */

/** Of a job. It keeps the due time within 16 digits of microseconds. */
export const MAX_DELAY_SECONDS = 1e9;

const tagOf = (/** @type {unknown} */ value) => Object.prototype.toString.call(value).slice(8, -1);
export const isObject = (/** @type {unknown} */ value) => tagOf(value) === "Object";
const serialized = (/** @type {any} */ value) => typeof value?.toJSON === "function" ? value.toJSON() : value;
const isText = (/** @type {unknown} */ value) => typeof serialized(value) === "string";
const isNumber = (/** @type {unknown} */ value) => typeof value === "number" && !Number.isNaN(value);
const isInteger = (/** @type {unknown} */ value) => typeof value === "bigint" || Number.isInteger(value);

/**
 * True for a number in a string, as environment variables and URLs provide it.
 * @param {unknown} value
 */
const isNumeral = (value) => typeof value === "string" && value.trim() !== "" && isNumber(Number(value));

/**
 * True if `String(value)` is meaningful: for numbers, URLs and database IDs, for example.
 * @param {unknown} value
 */
function isPrintable(value) {
  if (typeof value !== "object") return ["string", "number", "bigint"].includes(typeof value);
  if (typeof value?.toString !== "function" || value.toString === Array.prototype.toString) return false;
  return !String(value).startsWith("[object ");
}

/** What an entry that was read has beside `data`. It may be appended again. */
const ENTRY_MEMBERS = ["id", "index", "code", "inputHeap", "outputHeap", "outputFs", "timestamp", "meta", "offset"];

/**
 * False if a member would be dropped, such as `role` beside `data`.
 * @param {any} entry
 */
function isNewEntry(entry) {
  if (!isObject(entry) || entry.data === undefined || !["undefined", "string"].includes(typeof entry.id)) return false;
  const known = "outputHeap" in entry ? ENTRY_MEMBERS : ["id"];
  return Object.keys(entry).every((name) => name === "data" || known.includes(name) || entry[name] === undefined);
}

/**
 * True for a message that can be mistaken neither for `{ id, data }` nor for a step.
 * @param {any} value
 */
function isBareMessage(value) {
  if (!isObject(value) || "data" in value || "outputHeap" in value) return false;
  return Object.keys(value).some((name) => name !== "id");
}

/** @param {Type} type @returns {Type} The same type, or null. */
const nullable = ([accepted, test]) => [accepted, (value) => value === null || test(value)];

/** @param {string} accepted @param {(value: any) => boolean} test @returns {Type} */
function record(accepted, test) {
  return [accepted, (value) => isObject(serialized(value)) && Object.values(serialized(value)).every(test)];
}

/** @param {string} accepted @param {(value: any) => boolean} test @returns {Type} */
const list = (accepted, test) => [accepted, (value) => Array.isArray(value) && Array.from(value).every(test)];

/** @type {Type} */
export const TEXT = ["a string", isText];
/** @type {Type} */
export const STRING = ["a string", (value) => typeof value === "string"];
/** @type {Type} */
export const INDEX = ["an integer", (value) => isInteger(value) || isNumeral(value)];
/** @type {Type} */
const JSON_INDEX = ["an integer", isInteger];
/** @type {Type} */
export const SECONDS = [
  "a number of seconds",
  (value) => isNumber(value) || isNumeral(value) || typeof value === "bigint",
];
/** @type {Type} */
export const JSON_SECONDS = ["a number of seconds", isNumber];
/** @type {(least: number, most: number) => Type} */
export const within = (least, most) => [
  `${least} to ${most} seconds`,
  (value) => isNumber(value) && value >= least && value <= most,
];
/** @type {Type} */
const COUNT = ["an integer of at least 1", (value) => Number.isInteger(value) && value >= 1];
/** @type {Type} */
export const PREFIX = ["a string", isPrintable];
export const OPTIONAL_PREFIX = nullable(PREFIX);
export const NAMES = list("an array of heap names", isText);
export const TAGS = record("a plain object with string values", (value) => value === undefined || isText(value));
export const TAG_CHANGES = record(
  "a plain object whose values are strings or null",
  (value) => value === undefined || value === null || isText(value),
);
export const TAG_FILTER = record(TAGS[0], (value) => typeof value === "boolean" || isPrintable(value));
export const CONDITIONS = list(
  "an array of { key, exists: boolean }, { key, revision: integer } or { key, value }",
  (each) =>
    isObject(each) && isText(each.key) &&
    ("value" in each || "value_base64" in each || typeof each.exists === "boolean" || isInteger(each.revision)),
);
export const OPERATIONS = list(
  "an array of { put: key, value }, { delete: key } or { get: key }",
  (each) => isObject(each) && isText("put" in each ? each.put : "get" in each ? each.get : each.delete),
);
export const KEY_WRITES = list(
  "an array of { put: key, value } or { delete: key }",
  (each) => isObject(each) && isText("put" in each ? each.put : each.delete) && !("get" in each),
);
export const NEW_ENTRIES = list("an array of { data } or { id: string, data }, without other members", isNewEntry);
export const NEW_ENTRIES_OR_MESSAGES = list(
  "an array of messages without a member `data`, or of { data } or { id: string, data }, without other members",
  (each) => isNewEntry(each) || isBareMessage(each),
);
/** @type {Type} */
export const BOOLEAN = ["a boolean", (value) => typeof value === "boolean"];
/** @type {Type} */
const SIGNAL = ["an AbortSignal", (value) => typeof value.addEventListener === "function" && "aborted" in value];
/** @type {Type} */
export const FUNCTION = ["a function", (value) => typeof value === "function"];
/** @type {Type} */
export const REASON = ["a string", (value) => typeof (value ?? "") === "string"];
/** @type {Type} */
export const MESSAGE = ["a plain object", (value) => isObject(serialized(value))];

/**
 * The type of every option. A null guard is rejected, because ignoring it would make the write unconditional.
 * @type {Record<string, Type>}
 */
export const OPTIONS = {
  signal: nullable(SIGNAL),
  releaseOn: nullable(SIGNAL),
  lease: [
    "a Lease, its `ending` or its `claim`",
    (value) => typeof value === "string" || typeof value?._guard === "function",
  ],
  endsWith: ["a Lease or its `claim`", (value) => typeof (value?.claim ?? value) === "string"],
  idempotencyKey: OPTIONAL_PREFIX,
  ttl: nullable(SECONDS),
  wait: nullable([SECONDS[0], (value) => typeof value === "boolean" || SECONDS[1](value)]),
  otherwise: OPERATIONS,
  limitPerPage: nullable(INDEX),
  fromRevision: nullable(INDEX),
  after: nullable(["the `id` of a change, or the `token` of a holder", isPrintable]),
  prefix: OPTIONAL_PREFIX,
  keys: OPTIONAL_PREFIX,
  sessions: OPTIONAL_PREFIX,
  session: PREFIX,
  heaps: OPTIONAL_PREFIX,
  owner: nullable(TEXT),
  value: nullable(TEXT),
  type: ["a media type as a string", (value) => !value || (typeof value !== "number" && isPrintable(value))],
  start: nullable(INDEX),
  end: nullable(["an integer", (value) => value === Infinity || INDEX[1](value)]),
  inputHeap: nullable(TEXT),
  outputFs: nullable(TEXT),
  expectedHead: nullable(TEXT),
  expectedIndex: nullable(JSON_INDEX),
  through: nullable(JSON_INDEX),
  meta: nullable(record("a plain object", () => true)),
  tags: nullable(TAGS),
  startAfter: nullable(INDEX),
  newestFirst: nullable(["a boolean", (value) => [true, false, 1, 0, "true", "1", ""].includes(value)]),
  contains: OPTIONAL_PREFIX,
  append: NEW_ENTRIES_OR_MESSAGES,
  truncate: JSON_INDEX,
  set: record("a plain object", () => true),
  unset: list("an array of strings", isText),
  ifRevision: ['an integer or "*"', (value) => value === "*" || INDEX[1](value)],
  ifExists: BOOLEAN,
  expand: BOOLEAN,
  emptyIfAbsent: BOOLEAN,
  id: STRING,
  close: BOOLEAN,
  replace: BOOLEAN,
  untilEmpty: BOOLEAN,
  takeOver: BOOLEAN,
  keepPartial: BOOLEAN,
  logTtl: JSON_SECONDS,
  duration: JSON_SECONDS,
  leaseTtl: JSON_SECONDS,
  interval: JSON_SECONDS,
  timeout: SECONDS,
  delay: within(0, MAX_DELAY_SECONDS),
  backoff: within(0, MAX_DELAY_SECONDS),
  grace: within(0, Infinity),
  concurrency: COUNT,
  attempts: COUNT,
  update: FUNCTION,
  foldSessionSummary: FUNCTION,
  limit: ["an integer from 1 to 1000", (value) => Number.isInteger(value) && value >= 1 && value <= 1000],
  last: nullable(["an integer of at least 0", (value) => Number.isInteger(value) && value >= 0]),
  match: nullable(['"substring" or "words"', (value) => value === "substring" || value === "words"]),
  order: nullable(['"name" or "changed"', (value) => value === "name" || value === "changed"]),
  state: nullable(BOOLEAN),
};

/**
 * The type of a value for a message. Never the value, which may be secret.
 * @param {unknown} value
 */
export function typeName(value) {
  if (value === null || Number.isNaN(value)) return String(value);
  if (typeof value === "number" && !Number.isInteger(value)) return "a number that is not an integer";
  if (value instanceof Promise) return "a Promise (is an `await` missing?)";
  return typeof value === "object" ? tagOf(value) : typeof value;
}

/**
 * Throws a TypeError unless the value has the type.
 * @param {string} name @param {unknown} value @param {Type} type
 */
export function check(name, value, [accepted, test]) {
  if (!test(value)) throw new TypeError(`${name} must be ${accepted}, but got ${typeName(value)}`);
}

/** @param {unknown} isValid @param {string} message Of the RangeError. */
export function checkRange(isValid, message) {
  if (!isValid) throw new RangeError(message);
}

/**
 * The revision that a write to a log requires.
 * @param {import("./transport.js").Guard & { ifExists?: boolean }} options
 */
export function guardOf(options) {
  if (options.ifExists && Number(options.ifRevision) === 0) {
    throw new TypeError("ifExists contradicts ifRevision: 0, which means that the log must not exist");
  }
  return options.ifRevision ?? (options.ifExists ? "*" : undefined);
}

/**
 * Throws a TypeError with this advice for options that a call does not support.
 * @param {any} options @param {string} advice @param {...string} names
 */
export function rejectOptions(options, advice, ...names) {
  const name = names.find((name) => options?.[name] !== undefined);
  if (name) throw new TypeError(`this call does not take the option ${name}: ${advice}`);
}
