// Text search in session logs: `/v1/search`.

import { check, OPTIONAL_PREFIX, TEXT } from "../core/arguments.js";
import { dateOf } from "./entries.js";

/**
 * An entry that contains the text. `session` is the name of the log; in a user's `search`, the id that the store takes.
 * @typedef {{ session: string, index: number, timestamp: Date | null, excerpt: string }} Match
 */

/** @typedef {"substring" | "words"} MatchMode */

/**
 * @param {string} text @param {string} prefix @param {MatchMode | null | undefined} match
 * @param {{ limit?: number, start_after?: string }} page
 * @returns {import("../core/transport.js").Request}
 */
export function searchRequest(text, prefix, match, page = {}) {
  check("text", text, TEXT);
  check("prefix", prefix, OPTIONAL_PREFIX);
  const query = { text, prefix, match, ...page };
  return { subject: `search sessions/${prefix}*`, path: "/v1/search", query, expects: ["matches", "next"] };
}

/** @param {{ matches: any[] }} page @returns {Match[]} */
export function matchesOf({ matches }) {
  return matches.map(({ session, index, timestamp, excerpt }) => {
    return { session, index, timestamp: dateOf(timestamp), excerpt };
  });
}
