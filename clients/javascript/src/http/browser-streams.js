// Over HTTP/1.1, a browser has six connections to an origin, and queues further requests until one is free. An event
// stream never frees its own. So when a request stalls, the page's streams reconnect, and queue after it.

import { hasNodeModules } from "../base/runtime.js";

const CONNECTIONS = 6;
const STALL_SECONDS = 1;

/** @type {Set<{ origin: string, openedAt: number, connection: AbortController }>} Those of all clients of the page. */
const streams = new Set();

/**
 * Records an event stream until its connection aborts.
 * @param {string} url @param {AbortController} connection
 */
export function trackStream(url, connection) {
  if (hasNodeModules || connection.signal.aborted) return;
  const stream = { origin: new URL(url).origin, openedAt: performance.now(), connection };
  streams.add(stream);
  connection.signal.addEventListener("abort", () => streams.delete(stream));
}

/**
 * Frees connections for as long as the request has no response.
 * @param {string} url @param {Promise<Response>} response
 */
export function unblocked(url, response) {
  if (hasNodeModules) return response;
  const timer = setInterval(() => {
    const { origin } = new URL(url);
    const open = [...streams].filter((stream) => stream.origin === origin);
    if (open.length < CONNECTIONS) return;
    // A new stream first gets the time to deliver its events.
    const before = performance.now() - STALL_SECONDS * 1000 / 2;
    for (const { openedAt, connection } of open) if (openedAt < before) connection.abort();
  }, STALL_SECONDS * 1000);
  return response.finally(() => clearInterval(timer));
}
