// Which node is asked next, and when.

const FIRST_PAUSE_SECONDS = 0.05;
const LONGEST_PAUSE_SECONDS = 1;
const THIS_MACHINE = ["localhost", "127.0.0.1", "[::1]"];

/** A node that has failed gets a pause, which grows from failure to failure. */
export class ClusterNode {
  #failures = 0;
  /** When it may be asked again, by `performance.now()`. */
  readyAt = 0;

  /** @param {string} address @param {boolean} getsToken */
  constructor(address, getsToken) {
    if (!/^https?:\/\/[^/]/.test(address)) {
      throw new TypeError(`"${address}" is no address of a node: write it like https://10.0.0.1:8001`);
    }
    const { protocol, hostname, href } = new URL(address);
    if (getsToken && protocol === "http:" && !THIS_MACHINE.includes(hostname)) {
      throw new TypeError(`others could read the token on its way to ${address}: use https, or give no token`);
    }
    this.url = href.replace(/\/+$/, "");
  }

  succeeded() {
    this.#failures = this.readyAt = 0;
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
 * @param {string[]} addresses @param {boolean} getToken
 */
export function nodesOf(addresses, getToken) {
  if (addresses.length === 0) throw new TypeError("name at least one node, like https://10.0.0.1:8001");
  const first = Math.floor(Math.random() * addresses.length);
  return [...addresses.slice(first), ...addresses.slice(0, first)].map((address) => new ClusterNode(address, getToken));
}
