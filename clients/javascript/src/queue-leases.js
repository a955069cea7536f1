// The leases of a queue's worker.

import { acquire } from "./lease.js";

/** @typedef {import("./lease.js").Lease} Lease */

export class LeasePool {
  #transport;
  #prefix;
  #ttl;
  #count = 0;
  /** @type {Set<Lease>} */
  #held = new Set();
  /** @type {Lease[]} */
  #spares = [];
  #closing = new AbortController();

  /** @param {import("./transport.js").Transport} transport @param {string} prefix @param {number} ttl */
  constructor(transport, prefix, ttl) {
    this.#transport = transport;
    this.#prefix = prefix;
    this.#ttl = ttl;
  }

  get hasSpare() {
    for (const lease of this.#spares.filter((each) => !each.isHeld)) this.drop(lease);
    return this.#spares.length > 0;
  }

  /** Each lease has a new name, so one whose grant was not received only expires. */
  async acquire() {
    const { signal } = this.#closing;
    const lease = await acquire(this.#transport, `${this.#prefix}${this.#count++}`, { ttl: this.#ttl, signal });
    if (signal.aborted) await lease.release();
    else this.#held.add(lease);
    return lease;
  }

  /**
   * A lease with a higher fencing token.
   * @param {import("./wire.js").Integer} afterToken
   */
  async take(afterToken) {
    const spare = this.hasSpare && this.#spares[this.#spares.length - 1].token > afterToken && this.#spares.pop();
    return spare || await this.acquire();
  }

  /** @param {Lease} lease */
  giveBack(lease) {
    if (this.#held.has(lease)) this.#spares.push(lease);
  }

  /**
   * Stops renewing it.
   * @param {Lease} lease
   */
  drop(lease) {
    this.#spares = this.#spares.filter((each) => each !== lease);
    this.#held.delete(lease);
    lease._lose();
  }

  /** @param {boolean} releases A lease that is not released expires. */
  async close(releases) {
    this.#closing.abort();
    if (releases) await Promise.all(Array.from(this.#held, (lease) => lease.release()));
    for (const lease of this.#held) this.drop(lease);
  }
}
