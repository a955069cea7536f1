// Requests through `node:http`.

import { globalProcess, hasNodeModules, nodeModule, streamOf } from "../base/runtime.js";

/** @typedef {{ status: number, headers: Pick<Headers, "get"> }} ResponseHead */
/** @typedef {ResponseHead & ResponseBody} HttpResponse */
/** @typedef {{ body: ReadableStream<Uint8Array> | null, arrayBuffer(): Promise<ArrayBuffer> }} ResponseBody */

export const THIS_MACHINE = ["localhost", "127.0.0.1", "[::1]"];

const { node, undici, bun, deno } = globalProcess?.versions ?? {};
/**
 * In Node.js, `fetch` takes several times the CPU time of `node:http`, which keeps connections alive from version 19 on.
 * Other runtimes have a native `fetch`.
 */
const prefersNodeHttp = Boolean(undici) && !bun && !deno && parseInt(node) >= 19;

/** Before version 20, Node.js tries only the first address of a name unless it gets these. For localhost that is ::1. */
export const ALL_ADDRESSES = undici && !bun && !deno && parseInt(node) < 20
  ? { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 2000 }
  : undefined;

/**
 * Deno's `fetch` would send even this request, with its unencrypted token, to the proxy in HTTP_PROXY.
 * @param {string} url
 */
function mustAvoidProxy(url) {
  return Boolean(deno) && url.startsWith("http:") && THIS_MACHINE.includes(new URL(url).hostname);
}

/**
 * Whether a request goes through `nodeFetch` instead of `fetch`.
 * @param {string} url @param {unknown} needsMore True for a request with an authority or a streamed body.
 */
export function usesNodeHttp(url, needsMore) {
  return prefersNodeHttp || (hasNodeModules && Boolean(needsMore)) || mustAvoidProxy(url);
}

/** @type {Record<string, string | undefined>} The functions of `node:zlib` by Content-Encoding. */
const DECODERS = { gzip: "createUnzip", "x-gzip": "createUnzip", deflate: "createUnzip", br: "createBrotliDecompress" };

/**
 * Like `fetch`, but it can trust an authority, and reads a body only as fast as the network takes it.
 * @param {string} url
 * @param {{ method: string, headers: Record<string, string>, signal: AbortSignal, ca?: string,
 *   isBackground?: boolean }} options A background request does not keep the process alive once it has connected.
 * @param {Uint8Array | AsyncIterable<Uint8Array>} [body]
 * @returns {Promise<HttpResponse>}
 */
export async function nodeFetch(url, { signal, isBackground, ...options }, body) {
  const http = await nodeModule(url.startsWith("https:") ? "https" : "http");
  const { Readable } = await nodeModule("stream");
  // When a reused connection breaks, Bun resends the request by itself, with only the remainder of a streamed body.
  const needsNewConnection = bun && body !== undefined && !(body instanceof Uint8Array);
  const agent = needsNewConnection ? new http.Agent({ keepAlive: false }) : undefined;
  if (needsNewConnection) options.headers = { ...options.headers, Connection: "close" };
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const request = http.request(url, { ...options, ...ALL_ADDRESSES, agent }).on("error", reject);
    if (isBackground) request.once("socket", (/** @type {any} */ socket) => socket.unref?.());
    signal.addEventListener("abort", () => request.destroy());
    request.on("response", (/** @type {any} */ response) => {
      // A refusal may come before the body is sent.
      response.on("end", () => request.writableEnded || request.destroy());
      // Node.js would take a reset connection for the end of a body that has no length.
      request.on("error", (/** @type {unknown} */ error) => response.complete || response.destroy(error));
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
 * Decompresses the body, as `fetch` does. Web streams are costly, so only `body` creates one.
 * @param {any} message An IncomingMessage of `node:http`. @param {string} method @returns {Promise<HttpResponse>}
 */
async function responseOf(message, method) {
  const { statusCode: status, headers } = message;
  const hasBody = method !== "HEAD" && ![204, 205, 304].includes(status);
  const coding = hasBody ? headers["content-encoding"]?.toLowerCase() ?? "" : "";
  const decoder = DECODERS[coding];
  // Like `fetch`, it ignores a value that names no compression.
  if (!decoder && /\b(gzip|deflate|br|zstd|compress)\b/.test(coding)) {
    throw new Error(`the response has the unsupported Content-Encoding "${coding}": turn it off in the proxy`);
  }
  const { finished, pipeline } = await nodeModule("stream");
  // An error reaches the reader through the last stream.
  const source = decoder ? pipeline(message, (await nodeModule("zlib"))[decoder](), () => {}) : message;
  return {
    status,
    headers: { get: (name) => headers[name.toLowerCase()] ?? null },
    get body() {
      return hasBody ? streamOf(source[Symbol.asyncIterator]()) : null;
    },
    arrayBuffer: () =>
      new Promise((resolve, reject) => {
        /** @type {Uint8Array[]} */
        const parts = [];
        source.on("data", (/** @type {Uint8Array} */ part) => parts.push(part));
        finished(source, (/** @type {unknown} */ error) => error ? reject(error) : resolve(joined(parts)));
      }),
  };
}

/**
 * Unlike `Buffer.concat`, it shares no memory with other buffers.
 * @param {Uint8Array[]} parts
 */
function joined(parts) {
  const whole = new Uint8Array(parts.reduce((size, part) => size + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole.buffer;
}
