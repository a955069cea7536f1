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
export function ifRevision(revision?: import("../base/json.js").Integer | "*" | undefined): Record<string, string>;
/** @param {unknown} value @returns {value is ArrayBufferView | ArrayBuffer} */
export function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView;
/**
 * The bytes of a value as they are now. Later changes to its buffer do not affect them.
 * @param {string | ArrayBufferView | ArrayBuffer} value
 */
export function copyOf(value: string | ArrayBufferView | ArrayBuffer): Uint8Array;
/**
 * A callback for each byte would take twenty times as long, here and in `toBase64`.
 * @param {string} text
 */
export function fromBase64(text: string): Uint8Array;
/** @param {Uint8Array} bytes */
export function toBase64(bytes: Uint8Array): string;
/** @typedef {import("../base/json.js").Integer} Integer */
export const decoder: TextDecoder;
export function jsonBody(text: string): {
    body: Uint8Array;
    headers: {
        "Content-Type": string;
    };
};
export function toHex(bytes: Uint8Array): string;
/** What a node has answered. */
export class Answer {
    /**
     * @param {import("../http/node-http.js").ResponseHead} response @param {Uint8Array} bytes
     * @param {import("../http/sse.js").Stream} [stream]
     */
    constructor(response: import("../http/node-http.js").ResponseHead, bytes: Uint8Array, stream?: import("../http/sse.js").Stream | undefined);
    status: number;
    headers: Pick<Headers, "get">;
    bytes: Uint8Array;
    stream: import("../http/sse.js").Stream | undefined;
    /** False for a proxy's own page, another server, a cluster port, and a node that is older than this client. */
    get isFromNode(): boolean;
    get json(): any;
    /** @returns {Integer} */
    get revision(): import("../base/json.js").Integer;
    /** Like `json`, but undefined for another body. A proxy, or a port with TLS, does not answer in JSON. */
    get document(): any;
    /** @returns {string | undefined} The code of an error in raftd's format. */
    get code(): string | undefined;
    /** `{ error, code }` and more. */
    get failure(): any;
    #private;
}
export type Integer = import("../base/json.js").Integer;
