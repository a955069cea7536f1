// One call from its first attempt to its result: what is tried again, and for how long.

import { AbortError, Unavailable } from "./errors.js";
import { nodesOf } from "./nodes.js";
import { refusal } from "./refusals.js";
import { hasNodeModules, nodeFetch, uniqueId } from "./runtime.js";
import { Deadline, NoAnswer, sleep, Watchdog } from "./time.js";
import { Answer, bytesOf, query, stringify } from "./wire.js";

/**
 * @typedef {object} ClientOptions
 * @property {string | (() => string | Promise<string>)} [token] A function is asked at each attempt.
 * @property {string} [authority] The certificate to trust, as PEM text. Not for browsers.
 * @property {number} [timeout] The seconds of a whole call, beside a `wait` and moving contents: 10, at most 50.
 */
/** @typedef {{ signal?: AbortSignal }} CallOptions */
/** @typedef {{ _guard(write: (headers: Record<string, string>) => Promise<Answer>): Promise<Answer> }} Claim */
/** @typedef {CallOptions & { lease?: Claim | string, idempotencyKey?: string }} WriteOptions */
/**
 * @typedef {object} Request
 * @property {string} subject What it does to what, for messages.
 * @property {string} path
 * @property {string} [method]
 * @property {Record<string, unknown>} [query]
 * @property {Record<string, string>} [headers]
 * @property {unknown} [json]
 * @property {Uint8Array} [body]
 * @property {import("./upload.js").Upload} [upload]
 * @property {(answer: Answer) => boolean} [accepts] Whether a refusal is a result.
 * @property {number} [wait] The seconds that a node may take on purpose.
 * @property {number} [timeLimit] Ends the call before the client's timeout.
 * @property {boolean} [isStream] The body of a good answer is left to the caller.
 * @property {boolean} [needsReadiness] Only a node that is ready is asked.
 */
/**
 * @typedef {object} Stream
 * @property {(seconds: number) => Promise<Uint8Array | undefined>} read Undefined once it ends, breaks or is silent.
 * @property {(hasFailed: boolean) => void} close After a failure other nodes are asked first.
 */
/** @typedef {import("./nodes.js").ClusterNode} ClusterNode */

const RETRIED = [408, 429, 500, 502, 503, 504];
const NOTHING_DONE = [429, 503];
const NOT_SENT = /ECONNREFUSED|Connection ?refused|ENOTFOUND|EAI_AGAIN|certificate/i;
/** raftd remembers an idempotency key for a minute at least. A later attempt could write twice. */
const LONGEST_TIMEOUT = 50;
/** A transfer may break only so often without running out of time, so that it ends. */
export const MOST_BROKEN_TRANSFERS = 5;

export class Transport {
  #nodes;
  #token;
  #authority;

  /** @param {string[]} addresses @param {ClientOptions} options */
  constructor(addresses, { token, authority, timeout = 10 }) {
    if (!(timeout > 0 && timeout <= LONGEST_TIMEOUT)) {
      throw new RangeError(`timeout is more than 0 and at most ${LONGEST_TIMEOUT} seconds, not ${timeout}`);
    }
    if (authority !== undefined && !(hasNodeModules && authority.includes("BEGIN CERTIFICATE"))) {
      throw new TypeError("authority is the text of a PEM file, not its name; a browser must trust it by itself");
    }
    this.#nodes = nodesOf(addresses, token !== undefined);
    this.#token = token;
    this.#authority = authority;
    this.timeout = timeout;
  }

  /**
   * Null if there is no such thing.
   * @param {Request} request @param {CallOptions} [options]
   */
  async find(request, options) {
    const accepts = (/** @type {Answer} */ { status, failure }) =>
      status === 404 && (failure.code === "not_found" || request.method === "HEAD");
    const answer = await this.call({ ...request, accepts }, options);
    return answer.status === 404 ? null : answer;
  }

  /**
   * The items of all pages. A page is read when it is needed.
   * @template T @param {Request} request @param {(page: any) => T[]} itemsOf @param {CallOptions} [options]
   * @returns {AsyncGenerator<T, void>}
   */
  async *items(request, itemsOf, options) {
    for (let { query } = request; query;) {
      const { json } = await this.call({ ...request, query }, options);
      yield* itemsOf(json);
      query = json.next === null ? undefined : { ...query, start_after: json.next };
    }
  }

  /**
   * All attempts have one idempotency key, so it happens once.
   * @param {Request} request @param {WriteOptions} options
   */
  async write(request, { lease, idempotencyKey, signal } = {}) {
    const key = idempotencyKey ?? await uniqueId();
    if (!/^[!#-~]{1,255}$/.test(key)) {
      throw new RangeError("idempotencyKey has 1 to 255 visible ASCII characters, no quotes");
    }
    const send = (/** @type {Record<string, string>} */ more) =>
      this.call({ ...request, headers: { ...request.headers, ...more, "Idempotency-Key": key } }, { signal });
    return typeof lease === "object" ? lease._guard(send) : send(lease === undefined ? {} : { "If-Lease": lease });
  }

  /**
   * Asks node after node.
   * @param {Request} request @param {CallOptions} options @returns {Promise<Answer>}
   */
  async call(request, { signal } = {}) {
    const { subject, wait = 0, timeLimit = Infinity } = request;
    const isWrite = request.headers?.["Idempotency-Key"] !== undefined;
    const timeout = Math.min(this.timeout, timeLimit);
    const deadline = new Deadline(timeout + wait);
    let [outcomeUnknown, brokenTransfers, said, silence] = [false, 0, "", ""];
    while (deadline.left > 0 && !signal?.aborted) {
      const node = this.#nodes.reduce((best, other) => other.readyAt < best.readyAt ? other : best);
      // What nodes have said to other calls need not hold for this one, so its first attempt is made at once.
      const pause = said || silence ? (node.readyAt - performance.now()) / 1000 : 0;
      if (pause > deadline.left) break;
      if (pause > 0) {
        await sleep(pause, signal);
        continue;
      }
      const seconds = Math.min(deadline.left, timeout / this.#nodes.length + wait);
      const { answer, reason, wasSent, movingSeconds } = await this.#attempt(node, request, seconds, signal);
      if (answer && !RETRIED.includes(answer.status)) {
        node.succeeded();
        if (answer.status < 300 || request.accepts?.(answer)) return answer;
        throw refusal(subject, answer, outcomeUnknown);
      }
      if (!signal?.aborted) node.failed(Number(answer?.headers.get("Retry-After")) || 0);
      if (movingSeconds && brokenTransfers++ < MOST_BROKEN_TRANSFERS) deadline.seconds += movingSeconds;
      if (answer) said = `${node.url} says: ${answer.failure.error}`;
      else silence = `${node.url}: ${reason}`;
      outcomeUnknown ||= isWrite && (answer ? !NOTHING_DONE.includes(answer.status) : wasSent);
    }
    const advice = outcomeUnknown ? "It may have happened: read before you write again." : "Nothing was changed.";
    if (signal?.aborted) {
      throw new AbortError(`${subject}: aborted. ${advice}`, { outcomeUnknown, cause: signal.reason });
    }
    const what = `${subject}: no node could do it within ${timeout + wait} s.`;
    throw new Unavailable(`${what} ${advice} The last failure: ${said || silence}`, { outcomeUnknown });
  }

  /**
   * Throws only what is the caller's fault: a bad token, header, document or source.
   * @param {ClusterNode} node @param {Request} request @param {number} seconds @param {AbortSignal} [signal]
   */
  async #attempt(node, request, seconds, signal) {
    const [watchdog, start] = [new Watchdog(), performance.now()];
    let [isPrepared, movingSeconds] = [false, 0];
    const onProgress = () => {
      movingSeconds = (performance.now() - start) / 1000;
      watchdog.prolong();
    };
    const exchange = async () => {
      const prepared = await this.#prepared(request);
      isPrepared = true;
      try {
        if (request.needsReadiness) {
          const readiness = await this.#send(node, { subject: "", path: "/readyz" }, watchdog, onProgress);
          if (readiness.status !== 200) return readiness;
        }
        return await this.#send(node, prepared, watchdog, onProgress, signal);
      } catch (error) {
        throw request.upload?.failure ?? new NoAnswer(error);
      }
    };
    try {
      return { answer: await watchdog.limit(exchange(), seconds, signal), wasSent: true, movingSeconds };
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
      const reason = isPrepared ? error.message : "the function for the token did not return in time";
      return { reason, wasSent: isPrepared && !NOT_SENT.test(reason), movingSeconds };
    }
  }

  /**
   * With its body and all headers.
   * @param {Request} request @returns {Promise<Request>}
   */
  async #prepared(request) {
    const headers = new Headers(request.headers);
    if (this.#token !== undefined) {
      const token = (typeof this.#token === "string" ? this.#token : await this.#token()).trim();
      // `Headers` would quote the token in its complaint.
      if (!/^[!-~]+$/.test(token)) throw new TypeError("the token is empty or has odd characters: check its source");
      headers.set("Authorization", `Bearer ${token}`);
    }
    if (request.json) headers.set("Content-Type", "application/json");
    if (request.upload?.size !== undefined) headers.set("Content-Length", String(request.upload.size));
    const body = request.json ? bytesOf(stringify(request.json)) : request.body;
    return { ...request, path: request.path + query(request.query ?? {}), headers: Object.fromEntries(headers), body };
  }

  /**
   * @param {ClusterNode} node @param {Request} request @param {Watchdog} watchdog @param {() => void} onProgress
   * @param {AbortSignal} [caller]
   */
  async #send(node, { method = "GET", path, headers = {}, body, upload, isStream }, watchdog, onProgress, caller) {
    const options = { method, headers, signal: watchdog.signal };
    const whole = /** @type {BodyInit | undefined} */ (upload?.source ?? body);
    const response = hasNodeModules && (this.#authority || upload)
      ? await nodeFetch(node.url + path, { ...options, ca: this.#authority }, upload?.pieces(onProgress) ?? body)
      : await fetch(node.url + path, { ...options, body: whole, cache: "no-store", redirect: "error" });
    if (!isStream || !response.ok || !response.body) {
      return new Answer(response, new Uint8Array(await response.arrayBuffer()));
    }
    const reader = response.body.getReader();
    return new Answer(response, new Uint8Array(), {
      read: (seconds) => watchdog.limit(reader.read(), seconds, caller).then(({ value }) => value, () => undefined),
      close(hasFailed) {
        // A stream that has broken rejects this with its old error.
        reader.cancel().catch(() => {});
        watchdog.abort();
        if (hasFailed) node.failed();
      },
    });
  }
}
