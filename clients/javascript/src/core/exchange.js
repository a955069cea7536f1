// One attempt of a call at one node.

import { NoAnswer, Watchdog } from "../base/time.js";
import { blockingFetch } from "../http/blocking-http.js";
import { trackStream, unblocked } from "../http/browser-streams.js";
import { ALL_ADDRESSES, nodeFetch, usesNodeHttp } from "../http/node-http.js";
import { Misdirected, verify } from "./addresses.js";
import { describe, isErrorPage, isExpected } from "./responses.js";
import { tokenOf } from "./settings.js";
import { Answer } from "./wire.js";

/** @typedef {import("./transport.js").Request} Request */
/** @typedef {{ token?: import("./transport.js").ClientOptions["token"], authority?: string }} Credentials */
/** @typedef {{ onProgress(): void, slot: import("../http/pool.js").Slot }} Observer */
/**
 * @typedef {{ whole: Uint8Array | Blob, pieces(observer: Observer): AsyncIterable<Uint8Array>, failure: unknown,
 *   finishReference(observer: Observer): Promise<void>, isWaitingForSource: boolean,
 *   wasSentWhole: boolean }} StreamedBody A body that each attempt reads again, such as the upload of a heap.
 */

const RETRIED = [408, 429, 500, 502, 503, 504];
/** Of those, the ones with which raftd says that nothing was changed. */
const NOTHING_DONE = [429, 503];
const NOT_SENT = /ECONNREFUSED|Connection ?refused|ENOTFOUND|EAI_AGAIN|certificate/i;

/**
 * Whether another attempt may succeed. Gateways have statuses of their own, such as Cloudflare's 520 to 530.
 * @param {Answer} answer
 */
export function isRetried(answer) {
  return RETRIED.includes(answer.status) || (answer.status > Math.max(...RETRIED) && !answer.code);
}

/**
 * Whether raftd itself says that it has not applied the request. A proxy's page proves nothing.
 * @param {Answer} answer
 */
function isRejection(answer) {
  if (answer.status < 400 || !answer.code) return false;
  return isRetried(answer)
    ? answer.isFromNode && NOTHING_DONE.includes(answer.status)
    : answer.isFromNode || answer.status < 500;
}

/**
 * Throws TypeError for a value that no header can have. Plain ones skip `Headers`, whose first use loads all of `fetch`.
 * @param {Record<string, string>} headers @returns {Record<string, string>}
 */
function validHeaders(headers) {
  const isPlain = Object.values(headers).every((value) =>
    typeof value === "string" && /^[!-~]+( [!-~]+)*$/.test(value)
  );
  return isPlain ? headers : Object.fromEntries(new Headers(headers));
}

export class Exchange {
  /** Whether the request may have reached the node. */
  wasSent = false;
  /** Whether raftd has rejected it. */
  wasRejected = false;
  /** The time until the last progress of an upload. */
  movingSeconds = 0;
  #node;
  #credentials;
  #slot;
  #signal;
  #discovery;
  #watchdog = new Watchdog();
  #start = performance.now();
  /** @type {Record<string, string> | undefined} */
  #authorization;

  /**
   * @param {import("./nodes.js").ClusterNode} node @param {Credentials} credentials
   * @param {import("../http/pool.js").Slot} slot @param {AbortSignal} [signal]
   * @param {import("./discovery.js").Discovery} [discovery]
   */
  constructor(node, credentials, slot, signal, discovery) {
    this.#node = node;
    this.#credentials = credentials;
    this.#slot = slot;
    this.#signal = signal;
    this.#discovery = discovery;
  }

  /** The time that did not count because the event loop was blocked. */
  get blockedSeconds() {
    return this.#watchdog.blockedSeconds;
  }

  /**
   * Returns raftd's response, one that asks for a retry, or the reason why there is neither.
   * Throws only what is the caller's fault: a bad token, header or source.
   * @param {Request} request @param {number} seconds Not counting pauses of the event loop.
   * @param {number} longestSeconds Counting them. @returns {Promise<Answer | NoAnswer | Misdirected>}
   */
  async run(request, seconds, longestSeconds) {
    try {
      return await this.#watchdog.limit(this.#perform(request, seconds), seconds, this.#signal, longestSeconds);
    } catch (error) {
      if (error instanceof Misdirected) return error;
      if (!(error instanceof NoAnswer)) throw error;
      if (!this.#authorization) return new NoAnswer(new Error("the token function timed out"));
      if (error.isTimeout && request.upload?.isWaitingForSource) {
        return new NoAnswer(new Error("timed out reading the source of the upload"));
      }
      this.wasSent &&= !NOT_SENT.test(error.message);
      return error;
    }
  }

  /** @param {Request} request @param {number} seconds */
  async #perform(request, seconds) {
    const { token } = this.#credentials;
    const given = typeof token === "function" ? await token() : token;
    this.#authorization = token === undefined ? {} : { Authorization: `Bearer ${tokenOf(given)}` };
    const headers = validHeaders({ ...request.headers, ...this.#authorization });
    await request.upload?.finishReference(this.#observer);
    try {
      if (this.#node.needsClusterCheck) await this.#checkCluster(request);
      const undecided = this.#node.needsVerification && await this.#verify(seconds);
      if (undecided) return undecided;
      if (request.needsReadiness) {
        const readiness = await this.#get(`${this.#node.url}/readyz`, this.#watchdog);
        this.#discovery?.responded(this.#node, readiness, this.#authorization);
        if (readiness.status !== 200) return await this.#authenticate(request, readiness, seconds);
      }
      this.#watchdog.signal.throwIfAborted();
      this.wasSent = true;
      const answer = await this.#send(request, headers);
      this.#discovery?.responded(this.#node, answer, this.#authorization);
      this.wasRejected = isRejection(answer);
      return await this.#authenticate(request, answer, seconds);
    } catch (error) {
      throw request.upload?.failure ?? (error instanceof Misdirected ? error : new NoAnswer(error));
    }
  }

  /**
   * Keeps the request, and so the token, from an address that another cluster has taken over.
   * @param {Request} request
   */
  async #checkCluster({ isBlocking }) {
    const liveness = { subject: "ask for the cluster ID", path: "/livez", expects: [], isBlocking };
    this.#node.checkCluster(await this.#send(liveness, {}));
  }

  /**
   * Passes on raftd's own response, or the error page of a proxy in front of it. Throws Misdirected otherwise.
   * @param {Request} request @param {Answer} answer @param {number} seconds
   */
  async #authenticate(request, answer, seconds) {
    if (isRetried(answer) || isExpected(request, answer)) return answer;
    // This closes a stream.
    this.#watchdog.abort();
    if (!isErrorPage(answer)) this.#node.isVerified = false;
    const undecided = await this.#verify(seconds);
    if (undecided || isErrorPage(answer)) return undecided ?? answer;
    const advice = "Check for a proxy that rewrites paths or responses.";
    const what = `${this.#node.url} is a raftd node, but the request got an unexpected response (${describe(answer)}).`;
    throw new Misdirected(`${what} ${advice}`, { reachesRaftd: true });
  }

  /**
   * Concurrent calls share one verification, which has its own watchdog so that none of them can abort it.
   * @param {number} seconds
   */
  #verify(seconds) {
    const node = this.#node;
    if (node.isVerified) return Promise.resolve(undefined);
    const run = async () => {
      const watchdog = new Watchdog();
      const undecided = await watchdog.limit(verify(node.url, (url) => this.#get(url, watchdog)), seconds);
      node.isVerified = !undecided;
      return undecided;
    };
    return node.verification ??= run().finally(() => node.verification = undefined);
  }

  get #observer() {
    const onProgress = () => {
      this.movingSeconds = (performance.now() - this.#start) / 1000;
      this.#watchdog.prolong();
    };
    return { onProgress, slot: this.#slot };
  }

  /** @param {string} url @param {Watchdog} watchdog */
  async #get(url, { signal }) {
    const response = await this.#fetch(url, { method: "GET", headers: this.#authorization ?? {}, signal });
    return new Answer(response, new Uint8Array(await response.arrayBuffer()));
  }

  /** @param {Request} request @param {Record<string, string>} headers */
  async #send({ method = "GET", path, body, upload, expects, isStream, isBlocking }, headers) {
    const [watchdog, slot] = [this.#watchdog, this.#slot];
    const url = this.#node.url + path;
    const response = isBlocking
      ? await blockingFetch(url, { method, headers, ca: this.#credentials.authority }, body)
      : await this.#fetch(url, { method, headers, signal: watchdog.signal }, upload ?? body);
    // No runtime decodes another transfer coding, and none reports that.
    const coding = response.headers.get("Transfer-Encoding") ?? "";
    if (!/^(identity|chunked|[ ,\t])*$/i.test(coding)) {
      throw new Error(`the response has the unsupported Transfer-Encoding "${coding}": turn it off in the proxy`);
    }
    const reader = isStream && response.status < 300 && response.body?.getReader();
    if (!reader) return new Answer(response, new Uint8Array(await response.arrayBuffer()));
    if (expects === "events") trackStream(url, watchdog);
    return new Answer(response, new Uint8Array(), {
      read: async (seconds) => {
        slot.resume();
        const step = await watchdog.limit(reader.read(), seconds, this.#signal).catch(() => undefined);
        slot.pause();
        if (step?.value) this.#discovery?.streamed(this.#node, this.#authorization ?? {});
        return step?.value;
      },
      close: (hasFailed) => {
        // A stream that has broken rejects this with its old error.
        reader.cancel().catch(() => {});
        watchdog.abort();
        slot.release();
        if (hasFailed) this.#node.failed();
      },
    });
  }

  /**
   * @param {string} url @param {{ method: string, headers: Record<string, string>, signal: AbortSignal }} options
   * @param {Request["body"] | Request["upload"]} [content]
   */
  #fetch(url, options, content) {
    const { authority: ca } = this.#credentials;
    const upload = content && "pieces" in content ? content : undefined;
    const bytes = content && !("pieces" in content) ? content : undefined;
    if (usesNodeHttp(url, ca || upload)) {
      return nodeFetch(url, { ...options, ca }, upload?.pieces(this.#observer) ?? bytes);
    }
    const body = /** @type {BodyInit | undefined} */ (upload?.whole ?? bytes);
    return unblocked(url, fetch(url, { ...options, body, cache: "no-store", redirect: "manual" })).catch((error) => {
      // Nothing was sent, and `fetch` cannot be told to try the other addresses.
      if (ALL_ADDRESSES && error.cause?.syscall === "connect") return nodeFetch(url, options, bytes);
      throw error;
    });
  }
}
