/**
 * Deno's `fetch` would send even this request, with its unencrypted token, to the proxy in HTTP_PROXY.
 * @param {string} url
 */
export function mustAvoidProxy(url: string): boolean;
/**
 * Like `fetch`, but it can trust an authority, and reads a body only as fast as the network takes it.
 * @param {string} url
 * @param {{ method: string, headers: Record<string, string>, signal: AbortSignal, ca?: string,
 *   isBackground?: boolean }} options A background request does not keep the process alive once it has connected.
 * @param {Uint8Array | AsyncIterable<Uint8Array>} [body]
 * @returns {Promise<HttpResponse>}
 */
export function nodeFetch(url: string, { signal, isBackground, ...options }: {
    method: string;
    headers: Record<string, string>;
    signal: AbortSignal;
    ca?: string;
    isBackground?: boolean;
}, body?: Uint8Array | AsyncIterable<Uint8Array> | undefined): Promise<HttpResponse>;
/** @typedef {{ status: number, headers: Pick<Headers, "get"> }} ResponseHead */
/** @typedef {ResponseHead & ResponseBody} HttpResponse */
/** @typedef {{ body: ReadableStream<Uint8Array> | null, arrayBuffer(): Promise<ArrayBuffer> }} ResponseBody */
export const THIS_MACHINE: string[];
/**
 * In Node.js, `fetch` takes several times the CPU time of `node:http`, which keeps connections alive from version 19 on.
 * Other runtimes have a native `fetch`.
 */
export const prefersNodeHttp: boolean;
/** Before version 20, Node.js tries only the first address of a name unless it gets these. For localhost that is ::1. */
export const ALL_ADDRESSES: {
    autoSelectFamily: boolean;
    autoSelectFamilyAttemptTimeout: number;
} | undefined;
export type ResponseHead = {
    status: number;
    headers: Pick<Headers, "get">;
};
export type HttpResponse = ResponseHead & ResponseBody;
export type ResponseBody = {
    body: ReadableStream<Uint8Array> | null;
    arrayBuffer(): Promise<ArrayBuffer>;
};
