// Keys and values in requests and responses.

import { copyOf, decoder, fromBase64, ifRevision, segment } from "../core/wire.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {string | ArrayBufferView | ArrayBuffer} Value */
/** @typedef {{ key: string, value: Uint8Array, readonly text: string, revision: Integer }} KeyValue */
/** @typedef {{ ttl?: number, endsWith?: { claim: string } | string }} Lifetime A TTL in seconds, or a lease. */

/**
 * @param {string} method @param {string} key @param {import("../core/responses.js").Expectation} expects
 * @param {Integer | "*"} [revision]
 */
export function keyRequest(method, key, expects, revision) {
  const path = `/v1/kv/${segment(key)}`;
  return { subject: `${method.toLowerCase()} ${key}`, method, path, expects, headers: ifRevision(revision) };
}

/** @param {Lifetime} options */
export function lifetime({ ttl, endsWith }) {
  return { ttl: ttl && Number(ttl), lease: typeof endsWith === "object" ? endsWith.claim : endsWith?.trim() };
}

/**
 * The response for a key, or null if it does not exist.
 * @param {import("../core/transport.js").Transport} transport @param {string} key
 * @param {import("../core/transport.js").CallOptions} [options]
 */
export function findKey(transport, key, options) {
  return transport.find({ ...keyRequest("GET", key, "bytes"), about: { kind: "key", name: key } }, options);
}

/**
 * Clients of etcd may write keys that are not UTF-8.
 * @type {(members: any) => string}
 */
export const keyOf = ({ key, key_base64 }) => key ?? decoder.decode(fromBase64(key_base64));

/** @param {any} members @returns {KeyValue} */
export function keyValueOf({ revision, value, value_base64, ...name }) {
  return {
    key: keyOf(name),
    revision,
    value: value === undefined ? fromBase64(value_base64) : typeof value === "string" ? copyOf(value) : value,
    get text() {
      return decoder.decode(this.value);
    },
  };
}
