/** @param {string} message */
export function warn(message: string): void;
/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name: string): Promise<any>;
/** 128 random bits in hex. */
export function uniqueId(): Promise<string>;
/**
 * Like `fetch`, but it can trust an authority, and reads a body only as fast as the network takes it.
 * @param {string} url
 * @param {{ method: string, headers: Record<string, string>, signal: AbortSignal, ca?: string }} options
 * @param {Uint8Array | AsyncIterable<Uint8Array>} [body]
 * @returns {Promise<Response>}
 */
export function nodeFetch(url: string, { signal, ...options }: {
    method: string;
    headers: Record<string, string>;
    signal: AbortSignal;
    ca?: string;
}, body?: Uint8Array | AsyncIterable<Uint8Array> | undefined): Promise<Response>;
/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces: AsyncIterator<Uint8Array>, onCancel?: (() => void) | undefined): ReadableStream<Uint8Array>;
export const hasNodeModules: boolean;
