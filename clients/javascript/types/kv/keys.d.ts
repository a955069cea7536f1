/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {string | ArrayBufferView | ArrayBuffer} Value */
/** @typedef {{ key: string, value: Uint8Array, readonly text: string, revision: Integer }} KeyValue */
/** @typedef {{ ttl?: number, endsWith?: { claim: string } | string }} Lifetime A TTL in seconds, or a lease. */
/**
 * @param {string} method @param {string} key @param {import("../core/responses.js").Expectation} expects
 * @param {Integer | "*"} [revision]
 */
export function keyRequest(method: string, key: string, expects: import("../core/responses.js").Expectation, revision?: import("../base/json.js").Integer | "*" | undefined): {
    subject: string;
    method: string;
    path: string;
    expects: import("../core/responses.js").Expectation;
    headers: Record<string, string>;
};
/** @param {Lifetime} options */
export function lifetime({ ttl, endsWith }: Lifetime): {
    ttl: number | undefined;
    lease: string | undefined;
};
/**
 * The response for a key, or null if it does not exist.
 * @param {import("../core/transport.js").Transport} transport @param {string} key
 * @param {import("../core/transport.js").CallOptions} [options]
 */
export function findKey(transport: import("../core/transport.js").Transport, key: string, options?: import("../core/transport.js").CallOptions | undefined): Promise<import("../core/wire.js").Answer | null>;
/** @param {any} members @returns {KeyValue} */
export function keyValueOf({ revision, value, value_base64, ...name }: any): KeyValue;
/**
 * Clients of etcd may write keys that are not UTF-8.
 * @type {(members: any) => string}
 */
export const keyOf: (members: any) => string;
export type Integer = import("../base/json.js").Integer;
export type Value = string | ArrayBufferView | ArrayBuffer;
export type KeyValue = {
    key: string;
    value: Uint8Array;
    readonly text: string;
    revision: Integer;
};
/**
 * A TTL in seconds, or a lease.
 */
export type Lifetime = {
    ttl?: number;
    endsWith?: {
        claim: string;
    } | string;
};
