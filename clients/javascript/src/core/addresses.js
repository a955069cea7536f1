// Whether an address is the client port of a raftd node, and which address to use if it is not.

import { describe } from "./responses.js";

/** @typedef {import("./wire.js").Answer} Answer */
/** @typedef {(url: string) => Promise<Answer>} Get */

/** These say nothing about the address: the server or a gateway wants credentials, or is unavailable. */
const INCONCLUSIVE = [401, 403, 407, 408, 421, 429, 500, 502, 503, 504];
/** Under a wrong base, this path is a valid key or an unknown route. */
const POST_ONLY = "/v1/txn";
/** Routes of raftd that people copy along with its address. */
const ROUTE = /\/(v1|v3|v3beta|mcp|sse|message|ui|raft|metrics|livez|readyz|health|version|openapi\.json)(\/|$)/;

/** An address that does not lead to the client API. Its message says what to use instead. */
export class Misdirected extends Error {
  /** @param {string} message */
  constructor(message, { reachesRaftd = false } = {}) {
    super(message);
    /** True if the address is right, and only this request or its response went astray. */
    this.reachesRaftd = reachesRaftd;
  }
}

/**
 * Throws Misdirected unless `base` is a client port.
 * @param {string} base @param {Get} get
 * @returns {Promise<Answer | undefined>} Undefined if it is one, or the response that leaves it undecided.
 */
export async function verify(base, get) {
  const answer = await get(base + POST_ONLY);
  if (answer.isFromNode && answer.status === 405) {
    // Every path of etcd's gateway allows only POST.
    const root = base.replace(/(?<!\/)\/v3(beta)?(\/.*)?$/, "");
    if (root === base || !(await get(root + POST_ONLY)).isFromNode) return undefined;
    throw new Misdirected(`${base} includes a path of the API. Use ${root}.`);
  }
  if (INCONCLUSIVE.includes(answer.status)) return answer;
  if (answer.status === 405 && answer.code) {
    const advice = "If the node is older than this client, upgrade the servers first. Otherwise let the proxy pass it.";
    throw new Misdirected(`${base} did not send the header Raftd-Version. ${advice}`);
  }
  // The token goes to other paths only on a server that responds like raftd.
  const advice = answer.code && await correction(base, answer, get).catch(() => undefined);
  throw new Misdirected(
    advice ||
      `${base} is not the client port of a raftd node (${describe(answer)}). ` +
        "Use the address of a node's --http-port, which `raftctl status` shows as CLIENT ADDRESS.",
  );
}

/**
 * Advice for an address of raftd that has a wrong path or port.
 * @param {string} base @param {Answer} answer Its response. @param {Get} get
 */
async function correction(base, answer, get) {
  const { origin, pathname } = new URL(base);
  const root = origin + pathname.slice(0, Math.max(0, pathname.search(ROUTE)));
  if (root !== base && (await get(root + POST_ONLY)).status === 405) {
    return `${base} includes a path of the API. Use ${root}.`;
  }
  if (answer.document.port !== "cluster") return undefined;
  const { document } = await get(`${root}/raft/status`);
  const address = document?.client_addrs?.[document.node_id];
  if (typeof address !== "string") {
    return `${root} is the cluster port of a raftd node. Use the address of a node's --http-port.`;
  }
  const url = address.includes("://") ? address : `http://${address}`;
  return `${root} is the cluster port of a raftd node. Use its client port, ${url}.`;
}
