// Listings that tell a conversation's replies and paused run from a program's own logs.
//
// A program may use any name. So a log counts as an attachment only if it has both the name and the contents of one.

import { segment } from "../core/wire.js";
import { entryOf } from "./entries.js";

/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** @typedef {import("../core/transport.js").Request} Request */
/** @typedef {import("../core/transport.js").Transport} Transport */

/** Follows a conversation's name in the names of its replies. An escaped id never contains it. */
const ATTACHED = "/@raftd/";

/** @param {string} conversation */
export const pointerLogOf = (conversation) => `${conversation}${ATTACHED}replies`;

const POINTER = pointerLogOf("");
const PAUSED = `${ATTACHED}paused`;

/** @param {string} name */
export const hasAttachmentName = (name) => `${name}/`.includes(`${POINTER}/`) || name.endsWith(PAUSED);

/**
 * The items of a listing of sessions. Attachments are omitted, unless the prefix asks for them.
 * @template T @param {Transport} transport @param {Request} request @param {(log: any) => T} itemOf
 * @param {CallOptions} [options] @returns {AsyncGenerator<T, void>}
 */
export async function* visibleLogs(transport, request, itemOf, options) {
  if (String(request.query?.prefix).includes(ATTACHED)) {
    return yield* transport.items(request, (page) => logsOf(page).map(itemOf), options);
  }
  for await (const { log, isAttached } of classified(transport, request, options)) {
    if (!isAttached) yield itemOf(request.query?.state ? log : { ...log, state: undefined });
  }
}

/**
 * A page that may have an attachment is read with the state.
 * @param {Transport} transport @param {Request} request @param {CallOptions} [options]
 */
async function* classified(transport, request, options) {
  const read = async (/** @type {Request["query"]} */ query) =>
    (await transport.call({ ...request, query }, options)).json;
  for (let { query } = request; query;) {
    let page = await read(query);
    if (!query.state && logsOf(page).some(({ name }) => hasAttachmentName(name))) {
      page = await read({ ...query, detail: true, state: true });
    }
    for (const log of logsOf(page)) {
      const isAttached = isReplyOrPointer(log) ||
        (log.name.endsWith(PAUSED) && await isPausedRun(transport, log.name, options));
      if (isAttached !== undefined) yield { log, isAttached };
    }
    query = page.next === null ? undefined : { ...query, start_after: page.next };
  }
}

/** @param {any} page @returns {any[]} */
const logsOf = (page) => Array.from(page.sessions, (log) => typeof log === "string" ? { name: log } : log);

/** @param {any} log @returns {boolean} */
function isReplyOrPointer({ name, state, next_index: nextIndex, ttl }) {
  const names = Object.keys(state ?? {});
  if (name.includes(`${POINTER}/`) && names.includes("timeout") && names.includes("keep_partial")) return true;
  if (!name.endsWith(POINTER)) return false;
  const hasOwnState = names.every((each) => each === "reply" || each === "decisions");
  return names.includes("pending_ttl") || (nextIndex === 0 && Boolean(ttl) && hasOwnState);
}

/**
 * Undefined if the log is gone.
 * @param {Transport} transport @param {string} name @param {CallOptions} [options]
 */
async function isPausedRun(transport, name, options) {
  const request = { subject: `read session ${name}`, path: `/v1/sessions/${segment(name)}/entries` };
  const { json } = await transport.call({ ...request, expects: ["entries", "revision"], query: { limit: 1 } }, options);
  if (json.revision === null) return undefined;
  const head = Object(json.entries.map(entryOf)[0]?.data);
  return ["after", "calls", "is_encrypted"].every((member) => member in head);
}
