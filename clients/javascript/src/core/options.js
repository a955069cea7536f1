// Makes every option take effect: a call throws a TypeError for a name that it does not read, before any request.

import { check, isObject, OPTIONS, typeName } from "./arguments.js";
import { CALLS } from "./calls.js";

/** @typedef {import("./calls.js").Call} Call */

const REVISIONS = ["ifRevision", "expectedRevision"];
const GUARDS = [...REVISIONS, "ifExists", "expectedIndex", "expectedHead"];
/** With those of REST, MCP and raftctl. */
const CONDITIONS = [...GUARDS, "ifMatch", "ifNoneMatch", "ifLease", "endLease", "dryRun", "lease"];

/** @param {string} name */
const folded = (name) => name.replace(/[-_]/g, "").toLowerCase();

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
  const revision = call.names.includes("ifRevision") ? revisionName(subject, options) : "";
  for (const name of call.names) {
    const given = name === "ifRevision" ? revision : name;
    const value = /** @type {any} */ (options)[given];
    if (value === undefined) continue;
    check(`the option ${given}`, value, call.types?.[name] ?? OPTIONS[name]);
    known[name] = value;
  }
  if (call.isWrite) known.keys?.forEach(checkOperation);
  rejectUnread(subject, options, call);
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

/** @param {string} subject @param {any} options */
function revisionName(subject, { ifRevision, expectedRevision }) {
  if (ifRevision === undefined) return "expectedRevision";
  if (expectedRevision === undefined || String(ifRevision) === String(expectedRevision)) return "ifRevision";
  throw new TypeError(`${subject} got different values for ifRevision and expectedRevision: pass only ifRevision`);
}

/**
 * Throws for a member that the call does not read, unless the call has the same result with it.
 * @param {string} subject @param {any} members @param {Call} call
 */
export function rejectUnread(subject, members, call) {
  const unread = namesOf(members).find((name) =>
    !call.names.includes(name === "expectedRevision" ? "ifRevision" : name) && members[name] !== undefined &&
    !isRedundant(name, members[name], call)
  );
  if (unread !== undefined) {
    throw new TypeError(`${subject} does not take the option ${unread}: ${adviceFor(unread, call)}`);
  }
}

/**
 * The object's own names, and those that it inherits.
 * @param {object} members
 */
function namesOf(members) {
  if (Object.getPrototypeOf(members) === Object.prototype) return Object.keys(members);
  // The getters of a class are not enumerable.
  const names = [...CONDITIONS];
  for (const name in members) names.push(name);
  return names;
}

/** @param {string} name @param {unknown} value @param {Call} call */
function isRedundant(name, value, { isWrite, neverCreates }) {
  if (!isWrite) return name === "lease" || name === "idempotencyKey";
  const isExistence = folded(name) === "ifexists" || (REVISIONS.includes(name) && value === "*");
  return neverCreates && isExistence;
}

/** @param {string} name @param {Call} call */
function adviceFor(name, { names, isWrite, advice }) {
  if (!isWrite || !CONDITIONS.some((condition) => folded(condition) === folded(name))) {
    return `it takes ${names.join(", ") || "no options"}`;
  }
  if (folded(name) === "dryrun") return "it has no dry run, so read or list the data instead";
  const guards = [...GUARDS, "lease"].filter((guard) => names.includes(guard));
  return advice ?? (guards.length > 0 ? `guard it with ${guards.join(" or ")}` : "it cannot be conditional");
}

/**
 * Checks the members of one operation of a transaction, or of a log write's `keys`.
 * @param {object} operation
 */
export function checkOperation(operation) {
  const names = "put" in operation ? ["put", "value"] : "get" in operation ? ["get"] : ["delete"];
  const advice = "use the conditions of the whole write, such as a transaction's { key, revision }";
  const call = { names, isWrite: true, neverCreates: names[0] !== "put", advice };
  rejectUnread(`the operation { ${names[0]} }`, operation, call);
}

/**
 * Rejects an object after the arguments of methods that have no options, except the event that a listener gets.
 * @param {{ name: string, prototype: any }} type @param {string[]} methods @param {Omit<Call, "names">} [traits]
 */
export function takeNoOptions({ name, prototype }, methods, traits) {
  const call = { ...traits, names: [] };
  for (const method of methods) {
    prototype[method] = new Proxy(prototype[method], {
      apply(target, self, given) {
        const options = given.slice(target.length).find((each) => isObject(each) && !(each instanceof Event));
        try {
          if (options) rejectUnread(`${name}.${method}`, options, call);
        } catch (error) {
          if (call.isWrite || target.constructor.name === "AsyncFunction") return Promise.reject(error);
          throw error;
        }
        return target.apply(self, given);
      },
    });
  }
}
