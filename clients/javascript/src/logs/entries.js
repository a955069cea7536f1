// Entries of session logs in requests and responses.

import { encode, parseLeniently, stringify } from "../base/json.js";
import { copyOf } from "../core/wire.js";
import { operationOf } from "../kv/transactions.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/**
 * @typedef {{ index: number, code: string, inputHeap: string | null, outputHeap: string, outputFs: string | null,
 *   timestamp: Date, meta: Record<string, unknown> | null, id?: string, data?: any }} Entry A step, or a message, which
 *   has `data` and an empty `code` and `outputHeap`.
 */
/** @typedef {{ id?: string, data: unknown }} NewEntry */
/** @typedef {{ id?: string } & ReturnType<typeof encode>} EncodedEntry */
/** @typedef {{ put: string, value: string | ArrayBufferView | ArrayBuffer } | { delete: string }} KeyWrite */
/** @typedef {{ set?: Record<string, unknown>, unset?: string[] }} StateChange */
/** @typedef {StateChange & { truncate?: number, ttl?: number | null, keys?: KeyWrite[] }} Changes */
/**
 * @typedef {{ revision: Integer, epoch: Integer, nextIndex: number, created: boolean, changedAt: Date | null }} Written
 */

/** Well below the server's limit of a million JSON values in a request. */
const MAX_VALUES = 450_000;

/** @param {any} members @returns {Entry} */
export function entryOf(members) {
  const { index, code, input_heap: inputHeap, output_heap: outputHeap, output_fs: outputFs, meta = null } = members;
  /** @type {Entry} */
  const entry = { index, code, inputHeap, outputHeap, outputFs, timestamp: new Date(members.timestamp), meta };
  if (typeof members.id === "string") entry.id = members.id;
  if (typeof members.data_text === "string") entry.data = parseLeniently(members.data_text);
  else if ("data" in members) entry.data = members.data;
  return entry;
}

/** @param {NewEntry} entry @returns {EncodedEntry} */
export function encodeEntry({ id, data }) {
  return { id, ...encode(data) };
}

/** @param {(NewEntry | object)[]} entries An object without `data` is the message itself. */
export function encodeAll(entries) {
  return entries.map((each) => encodeEntry("data" in each ? each : { data: each }));
}

/**
 * The body of a write. An entry that the server would reject as `data` is sent as `data_text`.
 * @param {EncodedEntry[]} entries @param {Changes} changes @param {object} [more] Further members.
 */
export function writeBody(entries, { truncate, set, unset, ttl, keys }, more) {
  const state = encode(set ?? {});
  if (!state.isStrict) {
    const problem = "has a lone surrogate, NaN, Infinity or nesting deeper than 48";
    throw new TypeError(`the option set ${problem}: state must be strict JSON, so store that value as JSON text`);
  }
  let values = state.values;
  const append = entries.map(({ id, text, isStrict, values: count }) => {
    const isData = isStrict && values + count <= MAX_VALUES;
    if (isData) values += count;
    const data = isData ? `"data":${text}` : `"data_text":${JSON.stringify(text)}`;
    return id === undefined ? `{${data}}` : `{"id":${JSON.stringify(id)},${data}}`;
  });
  const rest = stringify({ truncate, unset, ttl: ttl && Number(ttl), keys: keys?.map(operationOf), ...more });
  const members = [append.length > 0 && `"append":[${append}]`, set && `"set":${state.text}`, rest.slice(1, -1)];
  return copyOf(`{${members.filter(Boolean)}}`);
}

/** @param {any} members @returns {Written} */
export function writtenOf({ revision, epoch, next_index: nextIndex, created, changed_at }) {
  return { revision, epoch, nextIndex, created, changedAt: dateOf(changed_at) };
}

/** @param {string | null} [time] */
export const dateOf = (time) => time ? new Date(time) : null;
