// Makes every option take effect, or reports it: a write rejects a condition that it cannot honour, and any other name
// that a call does not read gets a warning. It is not an error, since programs share one object between calls.

import { check, isObject, OPTIONS, typeName } from "./arguments.js";
import { CALLS } from "./calls.js";
import { LeaseLost } from "./errors.js";
import { warn } from "./runtime.js";

/** @typedef {import("./calls.js").Call} Call */

const REVISIONS = ["ifRevision", "expectedRevision"];
const GUARDS = [...REVISIONS, "ifExists", "expectedIndex", "expectedHead"];
/** With those of REST, MCP and raftctl. */
const CONDITIONS = [...GUARDS, "ifMatch", "ifNoneMatch", "ifLease", "endLease", "dryRun"];
/** Names may come from data, so the memory for them is limited. */
const MAX_WARNINGS = 1000;

/** @param {string} name */
const folded = (name) => name.replace(/[-_]/g, "").toLowerCase();
const CONDITION_BY_FOLDED_NAME = new Map(CONDITIONS.map((name) => [folded(name), name]));
/** @type {Set<string>} */
const warned = new Set();

/**
 * Checks the options of a call, and returns those that it reads. A revision is returned as `ifRevision`.
 * @template T @param {keyof typeof CALLS} subject @param {T} options @returns {NonNullable<T>}
 */
export function checkOptions(subject, options) {
  /** @type {Call} */
  const call = CALLS[subject];
  /** @type {any} */
  const known = {};
  // A falsy value comes from `ttl && { ttl }`.
  if (!options && options !== null) return known;
  checkIsObject(options, call);
  const revision = call.names.includes("ifRevision") ? revisionName(subject, options, call) : "";
  for (const name of call.names) {
    const given = name === "ifRevision" ? revision : name;
    const value = /** @type {any} */ (options)[given];
    if (value === undefined) continue;
    check(`the option ${given}`, value, call.types?.[name] ?? OPTIONS[name]);
    known[name] = value;
  }
  if (call.isWrite) known.keys?.forEach(checkOperation);
  reportUnread(subject, options, call);
  return known;
}

/** @param {any} options @param {Call} call */
function checkIsObject(options, { names }) {
  const isSignal = typeof options?.addEventListener === "function" && "aborted" in options;
  if (isSignal || options?._guard) {
    throw new TypeError(`options must be an object: pass { ${isSignal ? "signal" : "lease"} } instead of its value`);
  }
  if (typeof options !== "object" || !options || Symbol.iterator in options || options instanceof Promise) {
    throw new TypeError(`options must be an object such as { ${names.join(", ")} }, but got ${typeName(options)}`);
  }
}

/** @param {string} subject @param {any} options @param {Call} call */
function revisionName(subject, { ifRevision, expectedRevision }, { prefers }) {
  if (ifRevision === undefined) return "expectedRevision";
  if (expectedRevision === undefined || String(ifRevision) === String(expectedRevision)) return "ifRevision";
  const problem = `${subject} got different values for ifRevision and expectedRevision`;
  if (!prefers) throw new TypeError(`${problem}: pass only ifRevision`);
  warnOnce(`${problem}, and uses ${prefers}: pass only one`);
  return prefers;
}

/**
 * Throws for the conditions among the members that a write does not read, and warns of the others.
 * @param {string} subject @param {any} members @param {Call} call
 */
export function reportUnread(subject, members, call) {
  const unread = namesOf(members).filter((name) =>
    !call.names.includes(name === "expectedRevision" ? "ifRevision" : name) && members[name] !== undefined &&
    !isRedundant(name, members[name], call)
  );
  const condition = call.isWrite && !call.sharesConditions &&
    unread.find((name) => isCondition(name, members[name], call));
  if (condition) throw new TypeError(`${subject} does not take the option ${condition}: ${adviceFor(condition, call)}`);
  if (unread.includes("lease") && members.lease?.isHeld === false && !call.changesNoData) {
    throw new LeaseLost(`${subject}: the lease ${members.lease.name} is no longer held. Stop the work.`);
  }
  for (const name of unread) {
    warnOnce(`${subject} ignores the option ${name}: it takes ${call.names.join(", ") || "no options"}`);
  }
}

/**
 * The object's own names, and the conditions that it inherits.
 * @param {object} members
 */
function namesOf(members) {
  const names = Object.keys(members);
  if (Object.getPrototypeOf(members) === Object.prototype) return names;
  for (const name in members) if (CONDITION_BY_FOLDED_NAME.has(folded(name))) names.push(name);
  // The getters of a class are not enumerable.
  return [...names, ...CONDITIONS, "lease"];
}

/** @param {string} name @param {unknown} value @param {Call} call */
function isRedundant(name, value, { isWrite, neverCreates }) {
  if (!isWrite) return name === "lease" || name === "idempotencyKey";
  const isExistence = folded(name) === "ifexists" || (REVISIONS.includes(name) && value === "*");
  return neverCreates && isExistence;
}

/**
 * False also for a value that requests nothing, such as `dryRun: false`.
 * @param {string} name @param {unknown} value @param {Call} call
 */
function isCondition(name, value, { isPart }) {
  if (name === "lease") return isPart && value !== null;
  const condition = CONDITION_BY_FOLDED_NAME.get(folded(name));
  if (!condition) return false;
  if (["ifExists", "endLease", "dryRun"].includes(condition)) return Boolean(value);
  return value !== null || condition === "expectedHead" || REVISIONS.includes(name);
}

/** @param {string} name @param {Call} call */
function adviceFor(name, { names, advice }) {
  if (folded(name) === "dryrun") return "it has no dry run, so read or list the data instead";
  const guards = [...GUARDS, "lease"].filter((guard) => names.includes(guard));
  return advice ?? (guards.length > 0 ? `guard it with ${guards.join(" or ")}` : "it cannot be conditional");
}

/** @param {string} message */
export function warnOnce(message) {
  if (warned.has(message) || warned.size === MAX_WARNINGS) return;
  warned.add(message);
  warn(`raftd: ${message}.`);
}

/**
 * Checks the members of one operation of a transaction, or of a log write's `keys`.
 * @param {import("./client.js").Operation} operation
 */
export function checkOperation(operation) {
  const names = "put" in operation ? ["put", "value"] : "get" in operation ? ["get"] : ["delete"];
  const advice = "use the conditions of the whole write, such as a transaction's { key, revision }";
  const call = { names, isWrite: true, isPart: true, neverCreates: names[0] !== "put", advice };
  reportUnread(`the operation { ${names[0]} }`, operation, call);
}

/** @param {import("./client.js").Condition} condition */
export function checkCondition(condition) {
  const names = ["key", "exists", "revision", "value" in condition ? "value" : "value_base64"];
  const advice = "use { key, exists }, { key, revision } or { key, value }";
  reportUnread("a transaction's condition", condition, { names, isWrite: true, isPart: true, advice });
}

/**
 * Reports an object after the arguments of methods that have no options. Writes must be asynchronous.
 * @param {{ name: string, prototype: any }} type @param {string[]} methods @param {Omit<Call, "names">} [traits]
 */
export function takeNoOptions({ name, prototype }, methods, traits) {
  const call = { ...traits, names: [] };
  for (const method of methods) {
    prototype[method] = new Proxy(prototype[method], {
      apply(target, self, given) {
        const options = given.slice(target.length).find(isObject);
        try {
          if (options) reportUnread(`${name}.${method}`, options, call);
        } catch (error) {
          return Promise.reject(error);
        }
        return target.apply(self, given);
      },
    });
  }
}
