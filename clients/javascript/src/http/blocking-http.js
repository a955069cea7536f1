// A request that completes within one turn of the event loop: a worker thread sends it while this thread waits.
//
// An ordinary request takes up to six turns, for the lookup, the connection, TLS and the response. That is too slow for
// a lease renewal if the application blocks in each of them.

import { hasNodeModules, nodeModule } from "../base/runtime.js";
import { ALL_ADDRESSES } from "./node-http.js";

/** The longest wait for one response. */
const WAIT_MILLISECONDS = 500;
/** This thread waits for at most half of the time, and for this long in a row. */
const BUDGET_MILLISECONDS = 1000;
/** The longest wait for the worker's start, once. It is outside the budget, since no node can prolong it. */
const START_MILLISECONDS = 3000;

/** It is a string, so that it survives bundlers and minifiers. */
const WORKER = `(async () => {
  const { parentPort, workerData: started } = await import("node:worker_threads");
  const clients = { "http:": await import("node:http"), "https:": await import("node:https") };
  parentPort.on("message", ({ url, options, body, port, done }) => {
    const reply = (message) => {
      port.postMessage(message);
      Atomics.store(done, 0, 1);
      Atomics.notify(done, 0);
    };
    const fail = (error) => reply({ error: error.code ?? error.message });
    const request = clients[new URL(url).protocol].request(url, { ...options, timeout: 5000 }, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part) => text += part).on("error", fail);
      response.on("end", () => reply({ status: response.statusCode, headers: response.headers, text }));
    });
    request.on("error", fail).on("timeout", () => request.destroy()).end(body);
  });
  (await import("node:tls")).createSecureContext();
  Atomics.store(started, 0, 1);
  Atomics.notify(started, 0);
})()`;

/** @type {any} Started by the first request. It does not keep the process alive. */
let worker;
let isSupported = hasNodeModules;
/** When the budget is whole again, by `performance.now()`. */
let refilledAt = 0;

const budget = () => BUDGET_MILLISECONDS - Math.max(0, refilledAt - performance.now()) / 2;

/** False if the runtime has no worker threads, or recent requests have used up the budget. */
export const mayBlock = () => isSupported && budget() >= WAIT_MILLISECONDS / 2;

/**
 * Like `nodeFetch`, for a short text response.
 * @param {string} url @param {{ method: string, headers: Record<string, string>, ca?: string }} options
 * @param {Uint8Array} [body] @returns {Promise<import("./node-http.js").HttpResponse>}
 */
export async function blockingFetch(url, { method, headers, ca }, body) {
  const { MessageChannel, receiveMessageOnPort, Worker } = await nodeModule("worker_threads");
  try {
    if (!worker) {
      const started = new Int32Array(new SharedArrayBuffer(4));
      worker = new Worker(WORKER, { eval: true, execArgv: [], workerData: started });
      worker.on("error", () => isSupported = false).unref();
      Atomics.wait(started, 0, 0, START_MILLISECONDS);
    }
  } catch (error) {
    isSupported = false;
    throw error;
  }
  const { port1, port2: port } = new MessageChannel();
  const done = new Int32Array(new SharedArrayBuffer(4));
  const startedAt = performance.now();
  worker.postMessage({ url, options: { method, headers, ca, ...ALL_ADDRESSES }, body, port, done }, [port]);
  Atomics.wait(done, 0, 0, Math.min(WAIT_MILLISECONDS, budget()));
  refilledAt = Math.max(refilledAt, startedAt) + 2 * (performance.now() - startedAt);
  const reply = receiveMessageOnPort(port1)?.message ?? { error: "timed out waiting for a response" };
  port1.close();
  if (reply.error) throw new Error(reply.error);
  return {
    status: reply.status,
    headers: { get: (name) => reply.headers[name.toLowerCase()] ?? null },
    body: null,
    arrayBuffer: () => Promise.resolve(new TextEncoder().encode(reply.text).buffer),
  };
}
