/**
 * Whether a request goes through `nodeFetch` instead of `fetch`.
 * @param {string} url @param {unknown} needsMore True for a request with an authority or a streamed body.
 */
export function usesNodeHttp(url: string, needsMore: unknown): boolean;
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
