// Which node is asked next, and when.

import { Deadline } from "../base/time.js";
import { THIS_MACHINE } from "../http/node-http.js";
import { addressOf } from "./settings.js";

const FIRST_PAUSE_SECONDS = 0.05;
const LONGEST_PAUSE_SECONDS = 1;
const WRONG_ADDRESS_PAUSE_SECONDS = 30;
/**
 * How long a response vouches for the cluster at an address. The runtime chooses the connections, so they cannot be
 * checked one by one. Node.js closes an idle one after the same time.
 */
const CONFIRMED_SECONDS = 5;
/** So many learned addresses get a share of a call's timeout. With more, each attempt would be too short. */
const MOST_COUNTED_LEARNED = 3;

/** @param {string} url */
export function maySendToken(url) {
  const { protocol, hostname } = new URL(url);
  return protocol !== "http:" || THIS_MACHINE.includes(hostname);
}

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
  /** False for an address that the client was given. */
  isLearned = false;
  /** True for a given address whose member has left. It gets no calls until a survey finds it ready. */
  hasDeparted = false;
  /** @type {string | undefined} The cluster that it must lead to, if the address may belong to another by now. */
  clusterId;
  #confirmed = new Deadline(0);
  #hasPath;

  /** @param {unknown} address @param {boolean} getsToken */
  constructor(address, getsToken) {
    this.url = addressOf(address);
    if (getsToken && !maySendToken(this.url)) {
      throw new TypeError(`the token would be sent unencrypted to ${this.url}: use https, or omit the token`);
    }
    this.#hasPath = new URL(this.url).pathname !== "/";
  }

  /** True if no request may be sent before verification. Under /v1/kv/x, a write would succeed on another key. */
  get needsVerification() {
    return !this.isVerified && (this.#hasPath || this.problem !== "");
  }

  /** True if no token and no request may be sent before `checkCluster`. */
  get needsClusterCheck() {
    return this.clusterId !== undefined && this.#confirmed.left === 0;
  }

  /**
   * Throws unless the node is of `clusterId`.
   * @param {import("./wire.js").Answer} liveness The response to `/livez`.
   */
  checkCluster({ headers }) {
    if (this.clusterId === undefined) return;
    if (headers.get("Raftd-Cluster") !== this.clusterId) {
      throw new Error(`it is not a node of cluster ${this.clusterId}, so the request was not sent`);
    }
    this.confirm();
    // A given address leads to a member again.
    if (!this.isLearned && headers.get("Raftd-Members") !== null) this.clusterId = undefined;
  }

  /** A response has shown that the node is of `clusterId`. */
  confirm() {
    if (this.clusterId !== undefined) this.#confirmed = new Deadline(CONFIRMED_SECONDS);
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
    this.#confirmed.seconds = 0;
    this.readyAt = performance.now() + WRONG_ADDRESS_PAUSE_SECONDS * 1000;
  }

  /** @param {number} retryAfter The seconds that the node has asked for. */
  failed(retryAfter = 0) {
    const pause = Math.min(LONGEST_PAUSE_SECONDS, FIRST_PAUSE_SECONDS * 2 ** this.#failures++);
    this.#confirmed.seconds = 0;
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

/**
 * Replaces the learned addresses, which come after the given ones, and marks the departed ones.
 * @param {ClusterNode[]} nodes Changed in place. @param {import("./members.js").Members} members
 */
export function adopt(nodes, { clusterId, learned, departed }) {
  const given = nodes.filter(({ isLearned }) => !isLearned);
  for (const node of given) {
    node.hasDeparted = departed.includes(node.url);
    node.clusterId = node.hasDeparted ? clusterId : undefined;
  }
  const kept = nodes.filter((node) => node.isLearned && node.clusterId === clusterId && learned.includes(node.url));
  const urls = learned.filter((url) => !kept.some((node) => node.url === url));
  const added = urls.length > 0 ? nodesOf(urls, false) : [];
  for (const node of added) Object.assign(node, { isLearned: true, clusterId });
  nodes.splice(0, nodes.length, ...given, ...kept, ...added);
}

/**
 * The node to ask next, if any is left.
 * @param {ClusterNode[]} nodes @param {{ has(node: ClusterNode): boolean }} [excluded]
 */
export function nextOf(nodes, excluded) {
  let best;
  for (const node of nodes) {
    if (!node.hasDeparted && !excluded?.has(node) && (!best || node.readyAt < best.readyAt)) best = node;
  }
  return best;
}

/**
 * An attempt gets one of so many shares of its call's timeout.
 * @param {ClusterNode[]} nodes
 */
export function sharesOf(nodes) {
  let given = 0;
  let learned = 0;
  for (const node of nodes) {
    if (node.isLearned) learned++;
    else if (!node.hasDeparted) given++;
  }
  return given + Math.min(learned, MOST_COUNTED_LEARNED);
}

/**
 * Given nodes that failed earlier may have recovered, so they are asked before the learned ones.
 * @param {ClusterNode[]} nodes
 */
export function deferLearned(nodes) {
  for (const node of nodes) if (node.isLearned) node.readyAt = Math.max(node.readyAt, performance.now());
}
