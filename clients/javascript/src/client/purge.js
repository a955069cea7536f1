// Erasing deleted data from every member.

import { PurgeIncomplete, Unavailable } from "../base/errors.js";
import { Deadline, sleep } from "../base/time.js";
import { checkOptions } from "../core/options.js";

/** @typedef {import("../base/errors.js").PurgeMember} PurgeMember */

const POLL_SECONDS = 0.5;
const PURGE = { subject: "purge", path: "/v1/purge" };

/**
 * @param {import("../core/transport.js").Transport} transport
 * @param {{ timeout?: number, signal?: AbortSignal }} options
 */
export async function purge(transport, options) {
  checkOptions("Client.purge", options);
  const { timeout = 600, signal } = options;
  const deadline = new Deadline(Number(timeout));
  const { index } =
    (await transport.call({ ...PURGE, method: "POST", expects: ["index"], isWrite: true }, options)).json;
  /** @type {PurgeMember[]} */
  let members = [];
  for (;;) {
    let cause;
    try {
      const { json } = await transport.call({ ...PURGE, query: { index }, expects: ["members", "done"] }, options);
      if (json.done) return;
      members = pendingOf(json.members);
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      cause = error;
    }
    const needsOperator = members.length > 0 && members.every(({ leftovers }) => leftovers.length > 0);
    if (needsOperator || deadline.left === 0) throw incomplete(members, cause);
    await sleep(Math.min(POLL_SECONDS, deadline.left), signal);
  }
}

/** @param {any[]} members @returns {PurgeMember[]} */
function pendingOf(members) {
  const pending = members.filter(({ done }) => !done);
  return pending.map(({ node_id: nodeId, reason, leftovers }) => ({ nodeId, reason, leftovers }));
}

/** @param {PurgeMember[]} members @param {Error} [cause] */
function incomplete(members, cause) {
  const problems = members.map(({ nodeId, reason, leftovers }) =>
    `${nodeId}: ${reason ?? "not done"}${leftovers.length > 0 ? ` (leftovers: ${leftovers.join(", ")})` : ""}`
  );
  if (cause) problems.push("no node reports the progress");
  const message = `purge: incomplete. ${problems.join("; ")}. Members without leftovers finish by themselves.`;
  return Object.assign(new PurgeIncomplete(message, { cause }), { members });
}
