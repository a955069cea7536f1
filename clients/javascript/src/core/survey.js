// Measures the round trip to each node, so that a client can prefer a near one. No call waits for it.

import { backgroundGet } from "../http/background.js";
import { nextOf } from "./nodes.js";

/** @typedef {import("./nodes.js").ClusterNode} ClusterNode */

/** From the first call. A short-lived client measures nothing. */
const FIRST_DELAY_MILLISECONDS = 1000;
const INTERVAL_MILLISECONDS = 60_000;
const PROBE_MILLISECONDS = 1000;
/** Round trips that exceed the shortest by no more than this count as equal. */
const NEAR_MILLISECONDS = 5;
/** The first includes the handshakes. */
const SAMPLES = 3;

/** Only calls start a survey, so an idle client has no timer. */
export class Surveyor {
  #nodes;
  #authority;
  /** @type {number | undefined} By `performance.now()`. */
  #dueAt;

  /** @param {ClusterNode[]} nodes Reordered in place. @param {string} [authority] */
  constructor(nodes, authority) {
    this.#nodes = nodes;
    this.#authority = authority;
  }

  /** @returns {Promise<void> | undefined} The survey that it has started, which never rejects. */
  startIfDue(now = performance.now()) {
    this.#dueAt ??= now + FIRST_DELAY_MILLISECONDS;
    if (now < this.#dueAt) return undefined;
    this.#dueAt = now + INTERVAL_MILLISECONDS;
    // A learned address gets no request while a given one serves.
    const usesLearned = nextOf(this.#nodes)?.isLearned;
    const targets = this.#nodes.filter(({ isLearned }) => usesLearned || !isLearned);
    return targets.every(({ url }) => url === targets[0].url) ? undefined : this.#survey(targets, now);
  }

  /** @param {ClusterNode[]} targets @param {number} startedAt */
  async #survey(targets, startedAt) {
    const urls = new Set(targets.filter(({ problem }) => !problem).map(({ url }) => url));
    const measure = async (/** @type {string} */ url) => /** @type {const} */ ([url, await this.#roundTrip(url)]);
    rank(this.#nodes, new Map(await Promise.all(Array.from(urls, measure))), startedAt);
  }

  /**
   * In milliseconds. Infinite unless the node is ready.
   * @param {string} url
   */
  async #roundTrip(url) {
    let shortest = Infinity;
    for (let sample = 0; sample < SAMPLES; sample++) {
      const sentAt = performance.now();
      if (!await this.#isReady(url)) return Infinity;
      shortest = Math.min(shortest, performance.now() - sentAt);
    }
    return shortest;
  }

  /** @param {string} node */
  async #isReady(node) {
    const options = { ca: this.#authority, milliseconds: PROBE_MILLISECONDS };
    return await backgroundGet(`${node}/readyz`, options).then(({ response }) => response.status === 200, () => false);
  }
}

/**
 * Puts the nearest nodes first. Equal ones keep their random order, and the one in use stays in use.
 * @param {ClusterNode[]} nodes
 * @param {Map<string, number>} roundTrips By address. Absent or infinite for a node that is not ready.
 * @param {number} measuredFrom
 */
export function rank(nodes, roundTrips, measuredFrom) {
  const roundTrip = (/** @type {ClusterNode} */ node) => roundTrips.get(node.url) ?? Infinity;
  const near = Math.min(...roundTrips.values()) + NEAR_MILLISECONDS;
  const distance = (/** @type {ClusterNode} */ node) => Math.max(roundTrip(node), near);
  nodes.sort((one, other) =>
    Number(one.isLearned) - Number(other.isLearned) || distance(one) - distance(other) || one.readyAt - other.readyAt
  );
  // A node that has recovered would otherwise be avoided until all others fail.
  for (const node of nodes.filter((node) => roundTrip(node) < Infinity && node.readyAt <= measuredFrom)) {
    node.readyAt = 0;
    node.hasDeparted = false;
  }
}
