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
export function searchRequest(text: string, prefix: string, match: MatchMode | null | undefined, page?: {
    limit?: number;
    start_after?: string;
}): import("../core/transport.js").Request;
/** @param {{ matches: any[] }} page @returns {Match[]} */
export function matchesOf({ matches }: {
    matches: any[];
}): Match[];
/**
 * An entry that contains the text. `session` is the name of the log; in a user's `search`, the id that the store takes.
 */
export type Match = {
    session: string;
    index: number;
    timestamp: Date | null;
    excerpt: string;
};
export type MatchMode = "substring" | "words";
