// Which node is asked next, and when.

import { THIS_MACHINE } from "../http/node-http.js";
import { addressOf } from "./settings.js";

const FIRST_PAUSE_SECONDS = 0.05;
const LONGEST_PAUSE_SECONDS = 1;
const WRONG_ADDRESS_PAUSE_SECONDS = 30;

/** A node that has failed gets a pause, which grows from failure to failure. */
export class ClusterNode {
  #failures = 0;
  /** When it may be asked again, by `performance.now()`. */
  readyAt = 0;
  /** True once the address is known to be a client port. */
  isVerified = false;
  /** @type {Promise<import("./wire.js").Answer | undefined> | undefined} The verification in progress. */
  verification;
  /** Why the address was last found to be wrong. Empty once it works. */
  problem = "";
  #hasPath;

  /** @param {unknown} address @param {boolean} getsToken */
  constructor(address, getsToken) {
    this.url = addressOf(address);
    const { protocol, hostname, pathname } = new URL(this.url);
    if (getsToken && protocol === "http:" && !THIS_MACHINE.includes(hostname)) {
      throw new TypeError(`the token would be sent unencrypted to ${this.url}: use https, or omit the token`);
    }
    this.#hasPath = pathname !== "/";
  }

  /** True if no request may be sent before verification. Under /v1/kv/x, a write would succeed on another key. */
  get needsVerification() {
    return !this.isVerified && (this.#hasPath || this.problem !== "");
  }

  succeeded() {
    this.#failures = this.readyAt = 0;
    this.problem = "";
  }

  /**
   * Other nodes are preferred for a while. The address may work later, once a proxy has its routes.
   * @param {string} problem
   */
  wasWrong(problem) {
    this.problem = problem;
    this.readyAt = performance.now() + WRONG_ADDRESS_PAUSE_SECONDS * 1000;
  }

  /** @param {number} retryAfter The seconds that the node has asked for. */
  failed(retryAfter = 0) {
    const pause = Math.min(LONGEST_PAUSE_SECONDS, FIRST_PAUSE_SECONDS * 2 ** this.#failures++);
    // Jitter, so that many clients do not come back at the same moment.
    this.readyAt = performance.now() + Math.max(retryAfter, pause) * (1000 + 500 * Math.random());
  }
}

/**
 * They begin at a random one, so that clients spread.
 * @param {unknown[]} addresses @param {boolean} getToken
 */
export function nodesOf(addresses, getToken) {
  if (addresses.length === 0) throw new TypeError("pass at least one node address, such as https://10.0.0.1:8001");
  const first = Math.floor(Math.random() * addresses.length);
  return [...addresses.slice(first), ...addresses.slice(0, first)].map((address) => new ClusterNode(address, getToken));
}
