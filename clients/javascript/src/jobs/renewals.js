// Renews the leases of a worker's jobs together, until their outcomes are acknowledged.

import { Deadline, JITTER_SECONDS } from "../base/time.js";
import { mayBlock } from "../http/blocking-http.js";
import { BLOCKING, tickOf } from "../leases/lease.js";

const RENEWAL = { subject: "renew leases", method: "POST", path: "/v1/leases", expects: ["lost"], lane: null };

export class Renewals {
  /** @type {Set<import("./attempt.js").Attempt>} */
  held = new Set();
  /** Whether a lease had less than two thirds of its TTL left at the last tick. */
  isBehind = false;
  /** Runs for one TTL after a lease has missed its renewals. */
  lapse = new Deadline(0);
  #context;
  #nextTick = new Deadline(0);
  /** The renewals in flight, by whether they block. */
  #inFlight = new Set();

  /** @param {import("./worker.js").Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** Ticks if that is overdue: several handlers can block the event loop before a timer gets its turn. */
  catchUp() {
    if (this.#nextTick.left === 0) this.tick();
  }

  tick() {
    const { leaseTtl: ttl } = this.#context;
    const left = [...this.held].reduce((least, { deadline }) => Math.min(least, deadline.left), ttl);
    if (left < tickOf(ttl)) {
      this.lapse = new Deadline(ttl);
      for (const attempt of this.held) if (attempt.deadline.left < tickOf(ttl)) attempt.interrupt();
    }
    this.isBehind = left < ttl * 2 / 3;
    if (left < ttl * 2 / 3 + 2 * tickOf(ttl)) this.#renew(!this.#nextTick.left && mayBlock(), Math.max(left, ttl / 3));
    this.#nextTick = new Deadline(tickOf(ttl) + JITTER_SECONDS);
  }

  /** @param {boolean} isBlocking After a pause of the event loop, since another may follow. @param {number} timeLimit */
  async #renew(isBlocking, timeLimit) {
    if (this.#inFlight.has(isBlocking)) return;
    this.#inFlight.add(isBlocking);
    const { transport, leaseTtl, closing } = this.#context;
    const deadline = new Deadline(leaseTtl);
    for (let rest = [...this.held], part; (part = rest.splice(0, 1000)).length > 0;) {
      const json = { renew: part.map(({ claimed }) => claimed.lease) };
      const request = { ...RENEWAL, timeLimit, ...isBlocking && BLOCKING, json };
      // After an error, the next tick tries again.
      const answer = await transport.write(request, { signal: closing.signal }).catch(() => undefined);
      const lost = new Set(answer?.json.lost);
      for (const attempt of answer ? part : []) {
        if (lost.has(attempt.lease.name) && this.held.delete(attempt)) attempt.interrupt();
        else if (deadline.left > attempt.deadline.left) attempt.lease._extend(attempt.deadline = deadline);
      }
    }
    this.#inFlight.delete(isBlocking);
  }
}
