// Fetches the list of members when a response shows that it has changed. No call waits for it.

import { hasNodeModules, nodeModule } from "../base/runtime.js";
import { onAbort } from "../base/time.js";
import { backgroundGet, backgroundTimeout } from "../http/background.js";
import { Rules } from "./members.js";
import { adopt, maySendToken } from "./nodes.js";
import { Answer } from "./wire.js";

/** @typedef {import("./nodes.js").ClusterNode} ClusterNode */
/** @typedef {Record<string, string>} Authorization That of the request that causes a fetch. */

/** Before a client's first fetch, so that a short-lived one sends none. */
const FIRST_DELAY_MILLISECONDS = 250;
const FETCH_MILLISECONDS = 5000;
const FIRST_RETRY_MILLISECONDS = 1000;
const LONGEST_RETRY_MILLISECONDS = 60_000;
/** Between the fetches of a client that has only open streams, which carry no tag after their head. */
const POLL_MILLISECONDS = 30_000;
const MOST_RETRIES = 64;

/** Only responses start a fetch, so an idle client has no timer. */
export class Discovery {
  #nodes;
  #given;
  #credentials;
  /** @type {import("./members.js").Members | undefined} */
  #members;
  /** @type {Map<string, { at: number, pause: number }>} By address and tag, after a fetch that gave no newer list. */
  #retries = new Map();
  /** @type {Set<string>} The addresses from which nothing could be learned at their last fetch. */
  #proxies = new Set();
  #isRunning = false;
  #isFirst = true;
  /** By `performance.now()`. */
  #pollAt = Infinity;

  /** @param {ClusterNode[]} nodes Changed in place. @param {import("./exchange.js").Credentials} credentials */
  constructor(nodes, credentials) {
    this.#nodes = nodes;
    this.#given = nodes.map(({ url }) => url);
    this.#credentials = credentials;
  }

  /**
   * @param {ClusterNode} node @param {Answer} answer @param {Authorization} authorization
   * @returns {Promise<void> | undefined} The fetch that it has started, which never rejects.
   */
  responded(node, { status, headers }, authorization) {
    const tag = headers.get("Raftd-Members");
    if (tag === this.#members?.tag) {
      this.#pollAt = performance.now() + POLL_MILLISECONDS;
      node.confirm();
      return undefined;
    }
    // After 401, the fetch would have the same token.
    return tag && status !== 401 ? this.#start(node, tag, authorization) : undefined;
  }

  /**
   * A stream from this node has received something.
   * @param {ClusterNode} node @param {Authorization} authorization
   */
  streamed(node, authorization) {
    const now = performance.now();
    if (now < this.#pollAt || this.#proxies.has(node.url)) return undefined;
    this.#pollAt = now + POLL_MILLISECONDS;
    return this.#start(node, "", authorization);
  }

  /** @param {ClusterNode} source @param {string} tag Empty for a poll. @param {Authorization} authorization */
  #start(source, tag, authorization) {
    if (this.#isRunning || performance.now() < (this.#retries.get(`${source.url} ${tag}`)?.at ?? 0)) return undefined;
    this.#isRunning = true;
    return this.#learn(source, tag, authorization)
      .catch(() => this.#postpone(source, tag))
      .finally(() => this.#isRunning = false);
  }

  /** @param {ClusterNode} source @param {string} tag @param {Authorization} authorization */
  async #learn(source, tag, authorization) {
    if (this.#isFirst) await new Promise((go) => onAbort(backgroundTimeout(FIRST_DELAY_MILLISECONDS), () => go(true)));
    this.#isFirst = false;
    if (source.needsClusterCheck) source.checkCluster(await this.#get(`${source.url}/livez`, {}));
    const answer = await this.#get(`${source.url}/v1/members`, authorization);
    if (answer.status !== 200 || !answer.isFromNode) return this.#postpone(source, tag);
    const known = this.#members;
    const rules = new Rules(this.#given, (url) => this.#credentials.token === undefined || maySendToken(url), resolve);
    const found = await rules.members(answer.json, source.url, known);
    if (!found) {
      this.#proxies.add(source.url);
      return this.#postpone(source, tag, { isFinal: tag !== "" });
    }
    this.#proxies.delete(source.url);
    if (found.clusterId !== known?.clusterId || found.index > known.index) {
      adopt(this.#nodes, found);
      this.#members = found;
      this.#retries.clear();
      this.#pollAt = performance.now() + POLL_MILLISECONDS;
    } else if (tag) {
      // The node lags.
      this.#postpone(source, tag);
    }
  }

  /** @param {string} url @param {Authorization} headers */
  async #get(url, headers) {
    const options = { headers, ca: this.#credentials.authority, milliseconds: FETCH_MILLISECONDS };
    const { response, bytes } = await backgroundGet(url, options);
    return new Answer(response, bytes);
  }

  /** @param {ClusterNode} source @param {string} tag */
  #postpone(source, tag, { isFinal = false } = {}) {
    const key = `${source.url} ${tag}`;
    const lastPause = this.#retries.get(key)?.pause ?? 0;
    const pause = Math.min(Math.max(2 * lastPause, FIRST_RETRY_MILLISECONDS), LONGEST_RETRY_MILLISECONDS);
    if (this.#retries.size >= MOST_RETRIES) this.#retries.clear();
    this.#retries.set(key, { at: isFinal ? Infinity : performance.now() + pause, pause });
    this.#pollAt = Math.min(this.#pollAt, performance.now() + pause);
  }
}

/** @type {import("./members.js").Resolver} A browser cannot look up names. */
async function resolve(name) {
  if (!hasNodeModules) return [];
  try {
    const results = await (await nodeModule("dns")).promises.lookup(name, { all: true });
    return results.map((/** @type {{ address: string }} */ { address }) => address);
  } catch {
    return [];
  }
}
