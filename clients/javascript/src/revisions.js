// Decides whether a node's local state is recent enough for the holder of a lease.

import { parse } from "./json.js";

/** @typedef {import("./wire.js").Answer} Answer */
/** @typedef {import("./wire.js").Integer} Integer */
/**
 * @typedef {{ lease: import("./lease.js").Lease, gaps: number }} Grant A state that has reached the lease's token
 *   includes every write of the earlier holders. `gaps` is that of `Revisions` before the lease was requested.
 */

/** What the responses to one client have shown of the cluster's history. */
export class Revisions {
  /** @type {Integer} */
  #highest = 0;
  /** The attempts to write a session log that ended without a revision, such as a fork or a timeout. */
  gaps = 0;

  /** @param {Integer} revision */
  saw(revision) {
    if (revision > this.#highest) this.#highest = revision;
  }

  /**
   * Call it after every attempt, also one without a response.
   * @param {import("./transport.js").Request} request @param {Answer} [answer]
   */
  note({ isWrite, path, expects }, answer) {
    const revision = answer && (storeRevisionOf(answer) ?? revisionOf(answer, expects));
    if (revision !== undefined) this.saw(revision);
    else if (isWrite && path.startsWith("/v1/sessions")) this.gaps++;
  }

  /**
   * The revision that a stale read must have reached. Undefined if it is unknown.
   * @param {Grant} grant
   */
  requiredBy({ lease, gaps }) {
    if (!lease.isHeld || gaps !== this.gaps) return undefined;
    return lease.token > this.#highest ? lease.token : this.#highest;
  }
}

/**
 * The revision of the state from which a session or heap was read. Undefined from a server before 0.6.
 * @param {Answer} answer @returns {Integer | undefined}
 */
export function storeRevisionOf({ headers }) {
  return integerOf(headers.get("Raftd-Revision"));
}

/** @param {string | null} [text] @returns {Integer | undefined} */
function integerOf(text) {
  return text && /^[1-9]\d*$/.test(text) ? parse(text) : undefined;
}

/** @param {Answer} answer @param {import("./responses.js").Expectation} expects @returns {Integer | undefined} */
function revisionOf(answer, expects) {
  if (expects === "bytes" && answer.status < 300) return integerOf(answer.headers.get("ETag")?.replace(/\D/g, ""));
  const revision = answer.document?.revision ?? answer.document?.token;
  return typeof revision === "number" || typeof revision === "bigint" ? revision : undefined;
}
