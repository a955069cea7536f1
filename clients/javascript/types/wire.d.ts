/**
 * A name as one part of a path.
 * @param {string} name
 */
export function segment(name: string): string;
/** @param {string} text */
export function percentEncoded(text: string): string;
/**
 * Leaves out what is undefined. An array repeats its parameter.
 * @param {Record<string, unknown>} parameters
 */
export function query(parameters: Record<string, unknown>): string;
/** @param {Integer | "*"} [revision] 0: nothing must be there; "*": something. @returns {Record<string, string>} */
export function ifRevision(revision?: Integer | "*" | undefined): Record<string, string>;
/** @param {unknown} value @returns {value is ArrayBufferView | ArrayBuffer} */
export function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView;
/**
 * The bytes of a value as they are now. Later changes to its buffer do not affect them.
 * @param {string | ArrayBufferView | ArrayBuffer} value
 */
export function copyOf(value: string | ArrayBufferView | ArrayBuffer): Uint8Array;
/**
 * The server takes one test in each comparison, so a value and its revision, as `get` returns them, become two.
 * @param {any} condition @returns {object[]}
 */
export function comparisonsOf(condition: any): object[];
/** @param {import("./client.js").Operation} operation */
export function operationOf(operation: import("./client.js").Operation): {
    put: {
        value: string;
        value_base64?: undefined;
        key: string;
    } | {
        value_base64: string;
        value?: undefined;
        key: string;
    };
    get?: undefined;
    delete?: undefined;
} | {
    get: {
        key: string;
    };
    put?: undefined;
    delete?: undefined;
} | {
    delete: {
        key: string;
    };
    put?: undefined;
    get?: undefined;
};
/** @param {any} members @returns {KeyValue} */
export function keyValueOf({ revision, value, value_base64, ...name }: any): KeyValue;
export function jsonBody(text: string): {
    body: Uint8Array;
    headers: {
        "Content-Type": string;
    };
};
export function toHex(bytes: Uint8Array): string;
export function fromBase64(text: string): Uint8Array;
/**
 * Clients of etcd may write keys that are not UTF-8.
 * @type {(members: any) => string}
 */
export const keyOf: (members: any) => string;
/** What a node has answered. */
export class Answer {
    /** @param {ResponseHead} response @param {Uint8Array} bytes @param {import("./transport.js").Stream} [stream] */
    constructor(response: ResponseHead, bytes: Uint8Array, stream?: import("./transport.js").Stream | undefined);
    status: number;
    headers: Pick<Headers, "get">;
    bytes: Uint8Array;
    stream: import("./transport.js").Stream | undefined;
    /** False for a proxy's own page, another server, a cluster port, and a node that is older than this client. */
    get isFromNode(): boolean;
    get json(): any;
    /** @returns {Integer} */
    get revision(): Integer;
    /** Like `json`, but undefined for another body. A proxy, or a port with TLS, does not answer in JSON. */
    get document(): any;
    /** @returns {string | undefined} The code of an error in raftd's format. */
    get code(): string | undefined;
    /** `{ error, code }` and more. */
    get failure(): any;
    #private;
}
/**
 * A revision or a token: a bigint only beyond 2^53.
 */
export type Integer = number | bigint;
export type KeyValue = {
    key: string;
    value: Uint8Array;
    readonly text: string;
    revision: Integer;
};
export type ResponseHead = {
    status: number;
    headers: Pick<Headers, "get">;
};
