// What Node.js, Deno and Bun have and a browser lacks. Nothing of it is loaded before it is needed.

import { toHex } from "./wire.js";

const { process } = /** @type {any} */ (globalThis);
export const hasNodeModules = Boolean(process?.versions?.node);

/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name) {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);
}

/** 128 random bits in hex. */
export async function uniqueId() {
  const source = globalThis.crypto ?? (await nodeModule("crypto")).webcrypto;
  return toHex(source.getRandomValues(new Uint8Array(16)));
}

/**
 * Like `fetch`, but it can trust an authority, and reads a body only as fast as the network takes it.
 * @param {string} url
 * @param {{ method: string, headers: Record<string, string>, signal: AbortSignal, ca?: string }} options
 * @param {Uint8Array | AsyncIterable<Uint8Array>} [body]
 * @returns {Promise<Response>}
 */
export async function nodeFetch(url, { signal, ...options }, body) {
  const http = await nodeModule(url.startsWith("https:") ? "https" : "http");
  const { Readable } = await nodeModule("stream");
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const request = http.request(url, options).on("error", reject);
    signal.addEventListener("abort", () => request.destroy());
    request.on("response", (/** @type {any} */ response) => {
      // A refusal may come before the body is sent.
      response.on("end", () => request.writableEnded || request.destroy());
      resolve(responseOf(response));
    });
    if (body === undefined || body instanceof Uint8Array) return request.end(body);
    const source = Readable.from(body, { objectMode: false }).on("error", reject);
    source.pipe(request).on("close", () => source.destroy());
  });
}

/** @param {any} message An IncomingMessage of `node:http`. @returns {Promise<Response>} */
function responseOf(message) {
  const body = streamOf(message[Symbol.asyncIterator]());
  return new Promise((resolve) =>
    resolve(new Response(body, { status: message.statusCode, headers: message.headers }))
  );
}

/** @param {AsyncIterator<Uint8Array>} pieces @returns {ReadableStream<Uint8Array>} */
export function streamOf(pieces) {
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: async () => void await pieces.return?.(),
  }, { highWaterMark: 0 });
}
