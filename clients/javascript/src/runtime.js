// What Node.js, Deno and Bun have and a browser lacks. Nothing of it is loaded before it is needed.

import { toHex } from "./wire.js";

const { process } = /** @type {any} */ (globalThis);
export const hasNodeModules = Boolean(process?.versions?.node);

/** @type {Record<string, string | undefined>} The functions of `node:zlib` by Content-Encoding. */
const DECODERS = { gzip: "createUnzip", deflate: "createUnzip", br: "createBrotliDecompress" };

/** @param {string} message */
export function warn(message) {
  if (hasNodeModules) process.emitWarning(message, "RaftdWarning");
  else console.warn(message);
}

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
  // When a reused connection breaks, Bun resends the request by itself, with only the remainder of a streamed body.
  const needsNewConnection = process.versions.bun && body !== undefined && !(body instanceof Uint8Array);
  const agent = needsNewConnection ? new http.Agent({ keepAlive: false }) : undefined;
  if (needsNewConnection) options.headers = { ...options.headers, Connection: "close" };
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const request = http.request(url, { ...options, agent }).on("error", reject);
    signal.addEventListener("abort", () => request.destroy());
    request.on("response", (/** @type {any} */ response) => {
      // A refusal may come before the body is sent.
      response.on("end", () => request.writableEnded || request.destroy());
      resolve(responseOf(response, options.method));
    });
    if (body === undefined || body instanceof Uint8Array) return request.end(body);
    const send = () => {
      const source = Readable.from(body, { objectMode: false }).on("error", reject);
      source.pipe(request).on("close", () => source.destroy());
    };
    // A refused connection must not consume a source that can be read only once.
    request.once("socket", (/** @type {any} */ socket) => {
      if (socket.connecting) socket.once(url.startsWith("https:") ? "secureConnect" : "connect", send);
      else send();
    });
  });
}

/**
 * Decompresses the body, as `fetch` does.
 * @param {any} message An IncomingMessage of `node:http`. @param {string} method
 */
async function responseOf(message, method) {
  const { statusCode: status, headers } = message;
  if (method === "HEAD" || [204, 205, 304].includes(status)) {
    message.resume();
    return new Response(null, { status, headers });
  }
  const decoder = DECODERS[headers["content-encoding"]?.toLowerCase()];
  if (decoder) {
    const [zlib, { pipeline }] = await Promise.all([nodeModule("zlib"), nodeModule("stream")]);
    // An error reaches the reader through the last stream.
    message = pipeline(message, zlib[decoder](), () => {});
  }
  return new Response(streamOf(message[Symbol.asyncIterator]()), { status, headers });
}

/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces, onCancel) {
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      onCancel?.();
      await pieces.return?.();
    },
  }, { highWaterMark: 0 });
}
