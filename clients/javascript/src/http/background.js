// Requests that no call waits for.

import { forwardAbort } from "../base/time.js";
import { nodeFetch, usesNodeHttp } from "./node-http.js";

/**
 * A whole response to GET. Neither its timer nor, in Node.js, its connection keeps the process alive.
 * @param {string} url @param {{ headers?: Record<string, string>, ca?: string, milliseconds: number }} options
 */
export async function backgroundGet(url, { headers = {}, ca, milliseconds }) {
  const request = new AbortController();
  const stopTimeout = forwardAbort(backgroundTimeout(milliseconds), request);
  const options = { method: "GET", headers, signal: request.signal };
  try {
    const response = usesNodeHttp(url, ca)
      ? await nodeFetch(url, { ...options, ca, isBackground: true })
      : await fetch(url, { ...options, cache: "no-store", redirect: "manual" });
    return { response, bytes: new Uint8Array(await response.arrayBuffer()) };
  } finally {
    stopTimeout();
  }
}

/**
 * Unlike `setTimeout`, this keeps no process alive.
 * @param {number} milliseconds @returns {AbortSignal}
 */
export function backgroundTimeout(milliseconds) {
  return /** @type {any} */ (AbortSignal).timeout(milliseconds);
}
