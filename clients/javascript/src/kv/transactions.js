// Transactions on keys: `/v1/txn`.

import { check, CONDITIONS, OPERATIONS } from "../core/arguments.js";
import { checkOperation, checkOptions, rejectUnread } from "../core/options.js";
import { copyOf, toBase64 } from "../core/wire.js";
import { keyValueOf, lifetime } from "./keys.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("./keys.js").Value} Value */
/** @typedef {{ key: string } & ({ exists: boolean } | { revision: Integer } | { value: Value })} Condition */
/** @typedef {{ put: string, value: Value } | { delete: string } | { get: string }} Operation */

const MAX_COMPARISONS = 128;

/**
 * @param {import("../core/transport.js").Transport} transport @param {Condition[]} conditions
 * @param {Operation[]} operations
 * @param {import("../core/transport.js").WriteOptions & import("./keys.js").Lifetime
 *   & { otherwise?: Operation[] }} options
 */
export async function transact(transport, conditions, operations, options) {
  check("conditions", conditions, CONDITIONS);
  check("operations", operations, OPERATIONS);
  checkOptions("Client.transaction", options);
  conditions.forEach(checkCondition);
  [...operations, ...options.otherwise ?? []].forEach(checkOperation);
  const compare = conditions.flatMap(comparisonsOf);
  if (compare.length > MAX_COMPARISONS && conditions.length <= MAX_COMPARISONS) {
    const problem = `the conditions need ${compare.length} comparisons, and the limit is ${MAX_COMPARISONS}`;
    throw new RangeError(`${problem}. An entry needs two: pass { key, revision } instead`);
  }
  const json = { compare, then: operations.map(operationOf), else: (options.otherwise ?? []).map(operationOf) };
  const expects = ["results", "succeeded", "revision"];
  const request = {
    subject: "transaction",
    method: "POST",
    path: "/v1/txn",
    query: lifetime(options),
    json,
    expects,
  };
  const { succeeded, revision, results: documents } = (await transport.write(request, options)).json;
  const results = (succeeded ? json.then : json.else).map((operation, index) => {
    const result = documents[index];
    if (operation.get) return result.get && keyValueOf({ ...result.get, key: operation.get.key });
    return Boolean(result.put?.created ?? result.delete.deleted);
  });
  return { succeeded, revision, results };
}

/** @param {Condition} condition */
function checkCondition(condition) {
  // An entry from `get` also has its value as `text`.
  const names = ["key", "exists", "revision", ..."value" in condition ? ["value", "text"] : ["value_base64"]];
  const advice = "use { key, exists }, { key, revision } or { key, value }";
  rejectUnread("a transaction's condition", condition, { names, isWrite: true, advice });
}

/**
 * A value in a JSON object.
 * @param {string | ArrayBufferView | ArrayBuffer} value
 */
function valueMembers(value) {
  if (typeof value === "string") return { value };
  return { value_base64: toBase64(copyOf(value)) };
}

/**
 * The server takes one test in each comparison, so a value and its revision, as `get` returns them, become two.
 * @param {any} condition @returns {object[]}
 */
function comparisonsOf(condition) {
  if (!("value" in condition)) return [condition];
  const { key, value } = condition;
  const others = ["revision", "exists"].filter((name) => (condition[name] ?? null) !== null);
  return [{ key, ...valueMembers(value) }, ...others.map((name) => ({ key, [name]: condition[name] }))];
}

/** @param {Operation} operation */
export function operationOf(operation) {
  if ("put" in operation) return { put: { key: operation.put, ...valueMembers(operation.value) } };
  return "get" in operation ? { get: { key: operation.get } } : { delete: { key: operation.delete } };
}
