// One call from its first attempt to its result: what is retried, and for how long.

import { AbortError, SourceChanged, Unavailable, WrongAddress } from "../base/errors.js";
import { stringify } from "../base/json.js";
import { Deadline, sleep, Ticker } from "../base/time.js";
import { warn } from "../base/warnings.js";
import { Pool, Slot } from "../http/pool.js";
import { Misdirected } from "./addresses.js";
import { BOOLEAN, check, SECONDS, typeName } from "./arguments.js";
import { Discovery } from "./discovery.js";
import { Exchange, isRetried } from "./exchange.js";
import { uniqueId } from "./ids.js";
import { deferLearned, nextOf, nodesOf, sharesOf } from "./nodes.js";
import { refusal } from "./refusals.js";
import { authorityOf } from "./settings.js";
import { Surveyor } from "./survey.js";
import { Answer, copyOf, query } from "./wire.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {string | Uint8Array} Text A string, or the bytes of a file in UTF-8 or UTF-16. */
/**
 * @typedef {object} ClientOptions
 * @property {Text | (() => Text | Promise<Text>)} [token] A function is called for each attempt.
 * @property {Text} [authority] The CA certificate to trust, as PEM text. Not for browsers.
 * @property {number} [timeout] Seconds per call, excluding `wait`, heap transfers and pauses of the event loop: 10 by
 *   default, at most 50.
 * @property {boolean} [learnMembers] True by default: the client learns the other members from a node that it reaches
 *   directly, and uses them when none of its addresses serves. If false, it contacts only its addresses.
 */
/** @typedef {{ signal?: AbortSignal }} CallOptions */
/** @typedef {{ _guard(write: (headers: Record<string, string>) => Promise<Answer>): Promise<Answer> }} Claim */
/** @typedef {CallOptions & { lease?: Claim | string, idempotencyKey?: string }} WriteOptions */
/** @typedef {Omit<WriteOptions, "idempotencyKey">} RetriedOptions */
/**
 * @typedef {{ ifRevision?: Integer | "*", expectedRevision?: Integer }} Guard Conflict unless the target is at
 *   `ifRevision`. 0: it must not exist; "*": it must exist. `expectedRevision` is an alias.
 */
/** @typedef {WriteOptions & Guard} ConditionalOptions Compare-and-swap. */
/**
 * @typedef {object} Request
 * @property {string} subject What it does to what, for messages.
 * @property {string} path
 * @property {import("./responses.js").Expectation} expects
 * @property {import("./responses.js").Resource} [about] What a 404 may report as absent.
 * @property {keyof Pool | null} [lane] Where it queues: in `calls` unless given, and nowhere if null.
 * @property {string} [method]
 * @property {Record<string, unknown>} [query]
 * @property {Record<string, string>} [headers]
 * @property {unknown} [json] Only for `write`.
 * @property {Uint8Array} [body]
 * @property {import("./exchange.js").StreamedBody} [upload]
 * @property {(answer: Answer) => boolean} [accepts] Whether a refusal is a result.
 * @property {number} [wait] The seconds that a node may take on purpose.
 * @property {number} [timeLimit] Ends the call before the client's timeout, even in the queue.
 * @property {boolean} [isWrite] A failed attempt may have changed something.
 * @property {boolean} [isStream] The body of a good answer is left to the caller.
 * @property {boolean} [isBlocking] Each attempt blocks this thread, and so needs no turn of the event loop.
 * @property {boolean} [needsReadiness] Only a node that is ready is asked.
 */
/** @typedef {import("./nodes.js").ClusterNode} ClusterNode */
/** @typedef {{ outcomeUnknown: boolean, reason: string, refusal?: Error }} Failure Without a refusal: out of time. */

/** @type {Failure} */
const NOT_STARTED = { outcomeUnknown: false, reason: "" };
/** raftd remembers an idempotency key for a minute at least. A later attempt could write twice. */
const LONGEST_TIMEOUT = 50;
/** A transfer may break only so often without running out of time, so that it ends. */
export const MOST_BROKEN_TRANSFERS = 5;

export class Transport {
  #nodes;
  #credentials;
  #surveyor;
  #discovery;
  /** @type {ClusterNode | undefined} */
  #lastServing;
  pool = new Pool();

  /** @param {unknown[]} addresses @param {ClientOptions} options */
  constructor(addresses, { token, authority, timeout = 10, learnMembers = true }) {
    check("the option learnMembers", learnMembers, BOOLEAN);
    check("the option timeout", timeout, SECONDS);
    if (!(timeout > 0 && timeout <= LONGEST_TIMEOUT)) {
      throw new RangeError(`timeout must be more than 0 and at most ${LONGEST_TIMEOUT} seconds, not ${timeout}`);
    }
    if (!["undefined", "string", "function"].includes(typeof token) && !ArrayBuffer.isView(token)) {
      throw new TypeError(`the token must be a string, bytes or a function, but got ${typeName(token)}`);
    }
    this.#nodes = nodesOf(addresses, token !== undefined);
    this.#credentials = { token, authority: authority === undefined ? undefined : authorityOf(authority) };
    this.#surveyor = new Surveyor(this.#nodes, this.#credentials.authority);
    this.#discovery = learnMembers ? new Discovery(this.#nodes, this.#credentials) : undefined;
    this.timeout = Number(timeout);
    this.hasTokenFunction = typeof token === "function";
  }

  /**
   * Null if raftd reports that there is no such thing.
   * @param {Request} request @param {CallOptions} [options]
   */
  async find(request, options) {
    const answer = await this.call({ ...request, accepts: ({ status }) => status === 404 }, options);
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
  async write({ json, ...request }, { lease, idempotencyKey, signal } = {}) {
    if (json) {
      // Before the first await, since the caller may go on to modify its objects.
      request.body = copyOf(stringify(json));
      request.headers = { ...request.headers, "Content-Type": "application/json" };
    }
    const key = idempotencyKey ?? await uniqueId();
    if (!/^[!#-~]{1,255}$/.test(key)) {
      throw new RangeError("idempotencyKey has 1 to 255 visible ASCII characters, no quotes");
    }
    const send = (/** @type {Record<string, string>} */ more) =>
      this.call({ ...request, headers: { ...request.headers, ...more, "Idempotency-Key": key }, isWrite: true }, {
        signal,
      });
    return typeof lease === "object" ? lease._guard(send) : send(lease === undefined ? {} : { "If-Lease": lease });
  }

  /**
   * Waits for a slot of the pool, then asks node after node.
   * @param {Request} request @param {CallOptions} options @returns {Promise<Answer>}
   */
  async call({ query: parameters = {}, ...request }, { signal } = {}) {
    this.#surveyor.startIfDue();
    request.path += query(parameters);
    const { subject, wait = 0, timeLimit = Infinity } = request;
    const lane = request.lane === null ? undefined : this.pool[request.lane ?? "calls"];
    const queuedAt = performance.now();
    const limit = new Deadline(timeLimit);
    const slot = lane ? await lane.enter(timeLimit, signal) : new Slot();
    const startedAt = performance.now();
    const outage = lane?.outageAfter(queuedAt);
    const left = this.timeout - (outage?.seconds ?? 0);
    // An attempt with so little time would only turn a certain failure into an unknown outcome.
    const timeout = left < this.timeout / 4 ? 0 : Math.min(left, limit.left);
    let result;
    try {
      result = slot && timeout > 0 ? await this.#attempts(request, timeout, limit, slot, signal) : NOT_STARTED;
      if (result instanceof Answer) {
        lane?.responded();
        return result;
      }
      if (result.refusal) {
        lane?.responded();
        throw result.refusal;
      }
      if (result.reason && !signal?.aborted) lane?.timedOut(startedAt, result.reason);
    } finally {
      // A stream keeps the slot until it is closed.
      if (!(result instanceof Answer && result.stream)) slot?.release();
    }
    const { outcomeUnknown } = result;
    if (signal?.aborted) {
      throw new AbortError(`${subject}: aborted. ${advice(outcomeUnknown)}`, { outcomeUnknown, cause: signal.reason });
    }
    const what = `${subject}: no node completed it in ${Math.min(this.timeout, timeLimit) + wait} s.`;
    const reason = result.reason || outage?.reason || "it waited for a connection until its time limit";
    const wrong = this.#nodes.map(({ problem }) => problem && ` Also, ${problem}`).join("");
    throw new Unavailable(`${what} ${advice(outcomeUnknown)} The last failure: ${reason}${wrong && `.${wrong}`}`, {
      outcomeUnknown,
    });
  }

  /**
   * @param {Request} request @param {number} timeout @param {Deadline} limit The request's `timeLimit`.
   * @param {Slot} slot @param {AbortSignal} [signal] @returns {Promise<Answer | Failure>}
   */
  async #attempts(request, timeout, limit, slot, signal) {
    const { subject, wait = 0, timeLimit = Infinity, isWrite = false } = request;
    const deadline = new Deadline(timeout + wait);
    const attemptSeconds = Math.min(this.timeout, timeLimit) / sharesOf(this.#nodes) + wait;
    /** @type {Map<ClusterNode, string>} */
    const misdirected = new Map();
    let [outcomeUnknown, brokenTransfers, said, silence] = [false, 0, "", ""];
    // Pauses of the event loop extend the call, but no write is retried after raftd may have forgotten its key.
    const keyExpiry = new Deadline(LONGEST_TIMEOUT);
    const longestSeconds = () => Math.min(limit.left, outcomeUnknown ? keyExpiry.left : Infinity);
    let blockedSeconds = 0;
    const secondsLeft = () => Math.max(deadline.left, Math.min(deadline.leftWith(blockedSeconds), longestSeconds()));
    while (secondsLeft() > 0 && !signal?.aborted) {
      const node = this.#next(misdirected);
      // What nodes have said to other calls need not hold for this one, so its first attempt is made at once.
      const pause = said || silence ? (node.readyAt - performance.now()) / 1000 : 0;
      if (pause > secondsLeft()) break;
      if (pause > 0) {
        const ticker = new Ticker(pause);
        await sleep(pause, signal);
        blockedSeconds += ticker.stop();
        continue;
      }
      const exchange = new Exchange(node, this.#credentials, slot, signal, this.#discovery);
      const seconds = Math.min(secondsLeft(), attemptSeconds);
      const result = await exchange.run(request, seconds, longestSeconds()).catch((error) => {
        throw withOutcome(subject, error, outcomeUnknown);
      });
      blockedSeconds += exchange.blockedSeconds;
      const answer = result instanceof Answer ? result : undefined;
      const mayHaveWritten = isWrite && exchange.wasSent && !exchange.wasRejected &&
        request.upload?.wasSentWhole !== false;
      if (result instanceof Misdirected) {
        outcomeUnknown ||= mayHaveWritten;
        misdirected.set(node, result.message);
        this.#avoid(node, result);
        if (nextOf(this.#nodes, misdirected)) continue;
        const problems = [...misdirected.values()].join(" ");
        throw new WrongAddress(`${subject}: ${problems} ${advice(outcomeUnknown)}`, { outcomeUnknown });
      }
      if (answer && (!isRetried(answer) || request.accepts?.(answer))) {
        node.succeeded();
        this.#lastServing = node;
        if (answer.status < 300 || request.accepts?.(answer)) return answer;
        outcomeUnknown ||= mayHaveWritten;
        return { outcomeUnknown, reason: "", refusal: refusal(subject, answer, outcomeUnknown) };
      }
      if (!signal?.aborted) node.failed(Number(answer?.headers.get("Retry-After")) || 0);
      const { movingSeconds } = exchange;
      if (movingSeconds && brokenTransfers++ < MOST_BROKEN_TRANSFERS) deadline.seconds += movingSeconds;
      if (result instanceof Answer) said = `${node.url} responded: ${result.failure.error}`;
      else silence = `${node.url}: ${result.message}`;
      outcomeUnknown ||= mayHaveWritten;
    }
    return { outcomeUnknown, reason: said || silence };
  }

  /** @param {Map<ClusterNode, string>} misdirected */
  #next(misdirected) {
    if (this.#lastServing?.readyAt && !this.#lastServing.isLearned) {
      this.#lastServing = undefined;
      deferLearned(this.#nodes);
    }
    return nextOf(this.#nodes, misdirected) ?? this.#nodes[0];
  }

  /**
   * Other nodes hide a wrong address, so it is reported once.
   * @param {ClusterNode} node @param {Misdirected} misdirected
   */
  #avoid(node, { message, reachesRaftd }) {
    if (reachesRaftd) return node.failed();
    if (!node.problem && this.#nodes.length > 1) warn(`raftd: skipping an address: ${message}`);
    node.wasWrong(message);
  }
}

/** @param {boolean} outcomeUnknown */
function advice(outcomeUnknown) {
  return outcomeUnknown ? "The write may have been applied: read before you retry." : "Nothing was changed.";
}

/**
 * The error of a source or of a function for the token, marked if an earlier attempt may have succeeded.
 * @param {string} subject @param {unknown} error @param {boolean} outcomeUnknown
 */
function withOutcome(subject, error, outcomeUnknown) {
  if (error instanceof SourceChanged) {
    const outcome = outcomeUnknown ? "An earlier, complete attempt may have been stored." : "Nothing was changed.";
    return new SourceChanged(`${subject}: ${error.message} ${outcome}`, { outcomeUnknown });
  }
  if (outcomeUnknown && error instanceof Error) Reflect.set(error, "outcomeUnknown", true);
  return error;
}
