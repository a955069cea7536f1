// The warning for a delete by prefix that misses the threads of the Python client's LangGraph saver.

import { Forbidden } from "./errors.js";
import { warn } from "./runtime.js";

/** It exists once threads are stored in session logs. */
const LAYOUT_KEY = "langgraph/layout";
const LOGS = "langgraph/";
const CHECKPOINTS = "langgraph/checkpoints/";

/**
 * Runs `deleteKeys`. It makes further requests only if the keys with this prefix can include checkpoints.
 * @param {import("./client.js").Client} client @param {string} prefix
 * @param {import("./transport.js").CallOptions} options @param {() => Promise<number>} deleteKeys
 * @returns {Promise<number>}
 */
export async function warnOfMissedThreads(client, prefix, options, deleteKeys) {
  const isValid = typeof prefix === "string" && prefix !== "";
  if (!isValid || !(CHECKPOINTS.startsWith(prefix) || prefix.startsWith(CHECKPOINTS))) return await deleteKeys();
  const readOptions = { signal: options?.signal };
  const layout = await client.get(LAYOUT_KEY, readOptions).catch((error) => {
    if (!(error instanceof Forbidden)) throw error;
  });
  const count = await deleteKeys();
  // A token that cannot list the logs is warned too.
  if (layout && await anyRemain(client, prefix, readOptions).catch(() => true)) {
    warn(
      `raftd: deleting the keys under ${prefix} misses the LangGraph threads that are stored in session logs. ` +
        `Delete them with the saver's delete_thread(), or deleteSessions("${LOGS}").`,
    );
  }
  return count;
}

/**
 * @param {import("./client.js").Client} client @param {string} prefix
 * @param {import("./transport.js").CallOptions} options
 */
async function anyRemain(client, prefix, options) {
  const [thread, ...rest] = prefix.slice(CHECKPOINTS.length).split("/");
  for await (const name of client.sessions(LOGS + thread, options)) return !rest.length || name === LOGS + thread;
  return false;
}
