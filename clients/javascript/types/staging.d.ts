/**
 * @param {Transport} transport @param {import("./session.js").Session} log
 * @param {EncodedEntry[]} entries @param {Options} options
 * @param {(inline: EncodedEntry[], more?: object) => Promise<Written>} commit Sends the request that changes the log.
 * @returns {Promise<Written>}
 */
export function writeAnySize(transport: Transport, log: import("./session.js").Session, entries: EncodedEntry[], { truncate, lease, signal }: Options, commit: (inline: EncodedEntry[], more?: object) => Promise<Written>): Promise<Written>;
/** @typedef {import("./entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("./entries.js").Written} Written */
/** @typedef {import("./transport.js").Transport} Transport */
/** @typedef {import("./session.js").RetriedOptions & import("./session.js").Guard & { truncate?: number }} Options */
/** The error code if the entries exceed one write, and the cluster's disk format has no stages. */
export const STAGING_UNSUPPORTED: "staging_unsupported";
export function isTooLarge(error: unknown): boolean;
export type EncodedEntry = import("./entries.js").EncodedEntry;
export type Written = import("./entries.js").Written;
export type Transport = import("./transport.js").Transport;
export type Options = import("./session.js").RetriedOptions & import("./session.js").Guard & {
    truncate?: number;
};
