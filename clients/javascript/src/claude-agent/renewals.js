// Renews the TTLs of a held conversation and its subagents.

import { warn } from "../base/warnings.js";

const MAX_RENEWAL_SECONDS = 60;
/**
 * A log can expire so much before its `expiresIn`: the cluster's clock ticks every 30 s, and a new leader can advance it
 * by 60 s.
 */
const EXPIRY_ERROR_SECONDS = 90;
/** A log that expires sooner is renewed before the run starts. */
const SHORT_EXPIRY_SECONDS = 120;

/** Each TTL restarts at least once in a run: by a write, by `renewLogs`, or by `finish`. */
export class Renewals {
  #client;
  #name;
  #lease;
  #options;
  /** @type {Set<string>} The logs that have a TTL, and that the run has neither written nor renewed. */
  #unrenewed = new Set();
  /** @type {Promise<void> | undefined} */
  #finishing;

  /**
   * @param {import("../client/client.js").Client} client @param {string} name That of the main transcript.
   * @param {import("../leases/lease.js").Lease} lease
   * @param {{ ttl?: number, releaseOn?: AbortSignal }} options `ttl` is the one that writes set.
   */
  constructor(client, name, lease, options) {
    this.#client = client;
    this.#name = name;
    this.#lease = lease;
    this.#options = options;
  }

  /** Renews the logs that expire soon. Returns the seconds until the next renewal. */
  async start() {
    const logs = await this.#expiring(this.#lease.token);
    this.#unrenewed = new Set(logs.map(({ name }) => name));
    return await this.#renew(logs, SHORT_EXPIRY_SECONDS);
  }

  /** Renews all logs. Returns the seconds until the next renewal. */
  async renewLogs() {
    return await this.#renew(await this.#expiring(), Infinity);
  }

  /** @param {string} name A log whose TTL has restarted. */
  restarted(name) {
    this.#unrenewed.delete(name);
  }

  /** Renews the remaining logs once, unless the lease was lost. It never rejects. */
  finish() {
    const isLost = this.#lease.signal.aborted && !this.#options.releaseOn?.aborted;
    // Not fenced, since `releaseOn` releases the lease first. A renewal changes no data.
    this.#finishing ??= this.#restart(isLost ? [] : [...this.#unrenewed]).catch((error) =>
      warn(`session ${this.#name}: could not restart the TTL: ${error}`)
    );
    return this.#finishing;
  }

  /** @param {import("../base/json.js").Integer} [token] That of a lease that was just granted. */
  async #expiring(token) {
    const logs = [];
    for await (const { name, ttl, expiresIn } of this.#client._sessionDetails(this.#name, token)) {
      if (ttl !== null) logs.push({ name, ttl: Number(ttl), expiresIn: Number(expiresIn) });
    }
    return logs;
  }

  /**
   * Renews the logs that expire within so many seconds. Returns the seconds until the next renewal.
   * @param {{ name: string, ttl: number, expiresIn: number }[]} logs @param {number} within
   */
  async #renew(logs, within) {
    const due = [];
    let shortest = this.#options.ttl ?? Infinity;
    for (const { name, ttl, expiresIn } of logs) {
      const isDue = expiresIn < within;
      if (isDue) due.push(name);
      shortest = Math.min(shortest, isDue ? ttl : expiresIn - EXPIRY_ERROR_SECONDS);
    }
    await this.#restart(due, this.#lease);
    return Math.min(shortest / 3, MAX_RENEWAL_SECONDS);
  }

  /** @param {string[]} names @param {import("../leases/lease.js").Lease} [lease] */
  async #restart(names, lease) {
    const outcomes = await Promise.allSettled(names.map(async (name) => {
      await this.#client.session(name).renew({ lease });
      this.restarted(name);
    }));
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }
}
