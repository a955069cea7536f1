// Leases: rights that one client has at a time, for as long as it renews them.

import { AbortError, LeaseHeld, LeaseLost, RaftdError, Unavailable } from "../base/errors.js";
import { Deadline, forwardAbort, onAbort, sleep, Ticker } from "../base/time.js";
import { mayBlock } from "../http/blocking-http.js";
import { check, JSON_SECONDS } from "../core/arguments.js";
import { LOCK } from "../core/calls.js";
import { uniqueId } from "../core/ids.js";
import { checkOptions, takeNoOptions } from "../core/options.js";
import { segment } from "../core/wire.js";

/** @typedef {import("../core/transport.js").Transport} Transport */
/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {{ lease: string, owner: string, value: string, token: Integer, ttl: number }} Holder */
/** @typedef {{ wait?: number, signal?: AbortSignal }} Waiting */
/** @typedef {Waiting & { owner?: string, ttl?: number, value?: string, releaseOn?: AbortSignal }} Terms */

const SHORTEST_PAUSE_SECONDS = 0.05;
/** A machine that has slept does not say so: the time is looked at so often. */
const LONGEST_SLEEP_SECONDS = 1;
/** Shorter pauses of the event loop than this part of the TTL leave enough turns for an ordinary renewal. */
const TICKS_PER_TTL = 30;
/** What makes a renewal complete within one turn of the event loop. */
export const BLOCKING = { lane: null, isBlocking: true, timeLimit: 2 };
/** The members of the response to a grant or a renewal. */
const GRANT = ["token", "ttl"];

/** A lock with a TTL, held by one client at a time. It is renewed until it is released or lost. */
export class Lease {
  #transport;
  #deadline;
  #loss = new AbortController();
  #renewal = new AbortController();
  /** Not derived from the signals: the first read of one creates it, which costs more than an empty job. */
  #isOver = false;
  /** While a write is under way that ends the lease, only that write can tell why a renewal is refused. */
  #isEnding = false;
  /** @type {Promise<unknown> | undefined} */
  #releasing;
  /** True from the request for a renewal until one succeeds. */
  #awaitsRenewal = false;

  /** @param {Transport} transport @param {string} name @param {Integer} token @param {Deadline} deadline */
  constructor(transport, name, token, deadline) {
    this.#transport = transport;
    this.#deadline = deadline;
    this.name = name;
    /** The fencing token. It increases with each grant, so another service can reject a former holder. */
    this.token = token;
    /** The lease as a string, which the option `lease` also accepts. Pass it to another thread or process. */
    this.claim = `${segment(name)};${token}`;
  }

  /**
   * Not part of the public API. Starts the renewals.
   * @param {AbortSignal} [releaseOn]
   */
  _start(releaseOn) {
    const { name, token } = this;
    const ticker = new Ticker(tickOf(this.#deadline.seconds), async (wasBlocked) => {
      if (wasBlocked && this.isHeld) this._extend(await renewBlocking(this.#transport, name, token, this.#deadline));
    });
    onAbort(this.#renewal.signal, () => ticker.stop());
    this.#keep();
    if (releaseOn?.aborted) this.#abandon(releaseOn.reason);
    else onAbort(this.#renewal.signal, onAbort(releaseOn, () => this.#abandon(releaseOn?.reason)));
    return this;
  }

  /** Aborts with LeaseLost once another owner may hold the lease although its holder did not release it. */
  get signal() {
    if (this.#deadline.left === 0) this._lose();
    return this.#loss.signal;
  }

  /** False once the lease is lost or released. */
  get isHeld() {
    if (this.#deadline.left === 0) this._lose();
    return !this.#isOver;
  }

  /** Throws LeaseLost if the lease is lost. Call it before a side effect outside raftd. */
  check() {
    this.signal.throwIfAborted();
  }

  /**
   * Pass this as `lease` of the last write, to apply the write and release the lease atomically.
   * @returns {import("../core/transport.js").Claim}
   */
  get ending() {
    return {
      _guard: async (write) => {
        this.#isEnding = true;
        const answer = await this._guard(() => write({ "End-Lease": this.claim })).finally(() =>
          this.#isEnding = false
        );
        const { succeeded = true, outcome = "forked" } = answer.json;
        if (succeeded && outcome === "forked") this.#stop();
        return answer;
      },
    };
  }

  /** Releases the lease. If no node responds, the lease expires after its TTL. */
  async release() {
    if (this.isHeld) {
      this.#stop();
      this.#sendRelease();
    }
    await this.#releasing;
  }

  [Symbol.asyncDispose]() {
    return this.release();
  }

  /**
   * Not part of the public API.
   * @param {Parameters<import("../core/transport.js").Claim["_guard"]>[0]} write
   */
  async _guard(write) {
    this.check();
    try {
      return await write({ "If-Lease": this.claim });
    } catch (error) {
      if (error instanceof LeaseLost) this._lose(error);
      throw error;
    }
  }

  /**
   * Not part of the public API. Stops the renewals, and makes later writes fail.
   * @param {unknown} [cause]
   */
  _lose(cause) {
    if (this.#isOver) return;
    this.#stop();
    if (this.#awaitsRenewal) cause ??= new Unavailable(`renew lease ${this.name}: no node completed it in time.`);
    this.#loss.abort(new LeaseLost(`lease ${this.name}: another owner may hold it now. Stop the work.`, { cause }));
  }

  /** Not part of the public API. For a lease that was never started: it is no longer held, and cannot be lost. */
  _end() {
    this.#isOver = true;
  }

  #stop() {
    this.#isOver = true;
    this.#renewal.abort();
  }

  #sendRelease() {
    const request = { ...about(this.name, "release", ["deleted"]), method: "DELETE", query: { token: this.token } };
    this.#releasing = this.#transport.write({ ...request, timeLimit: this.#deadline.left }).catch(() => {});
  }

  /**
   * The work may still be running, so it sees the lease as lost before another owner can get it.
   * @param {unknown} cause
   */
  #abandon(cause) {
    if (!this.isHeld) return;
    this._lose(cause);
    this.#sendRelease();
  }

  async #keep() {
    const { signal } = this.#renewal;
    while (this.isHeld) {
      // A third of what is left, so that there is time to try again.
      const due = new Deadline(Math.max(this.#deadline.left / 3, SHORTEST_PAUSE_SECONDS));
      while (this.isHeld && due.left > 0) await sleep(Math.min(due.left, LONGEST_SLEEP_SECONDS), signal);
      try {
        const { seconds, left } = this.#deadline;
        this.#awaitsRenewal = true;
        this._extend(await renew(this.#transport, this.name, this.token, seconds, { timeLimit: left }, signal));
        this.#awaitsRenewal = false;
      } catch (error) {
        if (this.#deadline.left === 0 || (error instanceof LeaseLost && !this.#isEnding)) this._lose(error);
      }
    }
  }

  /**
   * Not part of the public API.
   * @param {Deadline} deadline
   */
  _extend(deadline) {
    if (this.isHeld && deadline.left > this.#deadline.left) this.#deadline = deadline;
  }
}

takeNoOptions(Lease, ["check"]);
takeNoOptions(Lease, ["release"], { ...LOCK, neverCreates: true });

/** @param {Transport} transport @param {string} name @param {Terms} terms */
export async function acquire(transport, name, terms) {
  checkOptions("Client.lease", terms);
  const waiting = new AbortController();
  const subscriptions = [terms.signal, terms.releaseOn].map((signal) => forwardAbort(signal, waiting));
  try {
    return await waitFor(transport, name, terms, waiting.signal);
  } finally {
    subscriptions.forEach((unsubscribe) => unsubscribe());
  }
}

/** @param {Transport} transport @param {string} name @param {Terms} terms @param {AbortSignal} signal */
async function waitFor(transport, name, terms, signal) {
  const { ttl = 15, wait = 0, value = "", releaseOn } = terms;
  check("the option ttl", ttl, JSON_SECONDS);
  const owner = terms.owner ?? `js-${await uniqueId()}`;
  const target = about(name, "acquire", GRANT);
  for (const patience = new Deadline(Number(wait));;) {
    const idempotencyKey = await uniqueId();
    // The lease is counted from the request on: a longer wait would leave little of it.
    const poll = new Poll(transport, patience, ttl / 3);
    const request = { ...target, ...poll.request, method: "PUT", json: { owner, ttl, value, wait: poll.request.wait } };
    const ask = async (/** @type {AbortSignal=} */ signal) => {
      let deadline = new Deadline(ttl);
      const ticker = new Ticker(tickOf(ttl));
      let wasBlocked = false;
      const granted = transport.write(request, { idempotencyKey, signal });
      const { token } = (await granted.finally(() => wasBlocked = ticker.stop() > 0)).json;
      if (wasBlocked) deadline = await renewBlocking(transport, name, token, deadline);
      // A silent node may have used up the time. The lease counts anew if the cluster still renews it.
      if (deadline.left < ttl / 3) deadline = await renew(transport, name, token, ttl);
      return new Lease(transport, name, token, deadline)._start(releaseOn);
    };
    try {
      return await ask(signal);
    } catch (error) {
      if (error instanceof RaftdError && error.outcomeUnknown) {
        // The same request again tells the token. What cannot be given back ends by itself.
        const givenBack = nextHolder(transport, name, {}).then(async (holder) => {
          if (!holder || holder.owner === owner) await (await ask()).release();
        }).catch(() => {});
        if (error instanceof AbortError) await givenBack;
      }
      if (!(error instanceof LeaseHeld) || patience.left === 0) throw error;
    } finally {
      poll.end();
    }
    await poll.pause(signal);
  }
}

/**
 * The new end of the lease. It is counted from before the request, so the cluster never counts less.
 * @param {Transport} transport @param {string} name @param {Integer} token @param {number} ttl
 * @param {Partial<import("../core/transport.js").Request>} overrides @param {AbortSignal} [signal]
 */
async function renew(transport, name, token, ttl, overrides = {}, signal) {
  const deadline = new Deadline(ttl);
  const request = { ...about(name, "renew", GRANT, "/renew"), method: "POST", json: { token }, timeLimit: ttl };
  await transport.write({ ...request, lane: "renewals", ...overrides }, { signal });
  return deadline;
}

/**
 * After a pause of the event loop, renews a lease that is due before the next pause can start. Returns the new deadline,
 * or the given one: it is left to the ordinary renewals to report failures.
 * @param {Transport} transport @param {string} name @param {Integer} token @param {Deadline} deadline
 */
async function renewBlocking(transport, name, token, deadline) {
  if (deadline.left > deadline.seconds * 2 / 3 || !mayBlock()) return deadline;
  return await renew(transport, name, token, deadline.seconds, BLOCKING).catch(() => deadline);
}

/** @param {number} ttl */
export const tickOf = (ttl) => Math.min(ttl / TICKS_PER_TTL, LONGEST_SLEEP_SECONDS);

/** @param {Transport} transport @param {string} name @param {Waiting & { after?: Integer }} options */
export async function nextHolder(transport, name, options) {
  checkOptions("Client.holder", options);
  const target = about(name, "read", ["owner", "token"]);
  for (const patience = new Deadline(Number(options.wait ?? 0));;) {
    const poll = new Poll(transport, patience);
    const request = { ...target, ...poll.request, query: { after: options.after, wait: poll.request.wait } };
    const answer = await transport.find({ ...request, about: { kind: "lease", name } }, options).finally(() =>
      poll.end()
    );
    const holder = answer && holderOf({ ...answer.json, name });
    if ((holder && String(holder.token) !== String(options.after)) || patience.left === 0) return holder;
    await poll.pause(options.signal);
  }
}

/** @param {any} members @returns {Holder} */
export function holderOf({ name, owner, value, token, ttl }) {
  return { lease: name, owner, value, token, ttl };
}

/** One round of waiting for a lease: at the node while the pool has a slot for that, else in the client. */
class Poll {
  #patience;
  #seconds;
  #slot;

  /** @param {Transport} transport @param {Deadline} patience */
  constructor(transport, patience, longestSeconds = Infinity) {
    this.#patience = patience;
    // A node waits only briefly, so a silent one costs little.
    this.#seconds = Math.min(Math.ceil(1000 * Math.min(patience.left, transport.timeout / 4)) / 1000, longestSeconds);
    this.#slot = this.#seconds > 0 ? transport.pool.waits.tryEnter() : undefined;
    /** @type {{ wait: number, lane?: null }} */
    this.request = this.#slot ? { wait: this.#seconds, lane: null } : { wait: 0 };
  }

  end() {
    this.#slot?.release();
  }

  /**
   * Waits, with jitter, if the node has not.
   * @param {AbortSignal} [signal]
   */
  async pause(signal) {
    if (!this.#slot) await sleep(Math.min(this.#seconds * (0.25 + Math.random() / 2), this.#patience.left), signal);
  }
}

/** @param {string} name @param {string} verb @param {string[]} expects */
function about(name, verb, expects, rest = "") {
  const path = `/v1/leases/${segment(name)}${rest}`;
  return { subject: `${verb} lease ${name}`, path, expects };
}
