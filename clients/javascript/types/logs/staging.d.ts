/**
 * @param {Transport} transport @param {import("./session.js").Session} log
 * @param {EncodedEntry[]} entries @param {Options} options
 * @param {(inline: EncodedEntry[], more?: object) => Promise<Written>} commit Sends the request that changes the log.
 * @returns {Promise<Written>}
 */
export function writeAnySize(transport: Transport, log: import("./session.js").Session, entries: EncodedEntry[], { truncate, lease, signal }: Options, commit: (inline: EncodedEntry[], more?: object) => Promise<Written>): Promise<Written>;
/** @param {unknown} error @returns {error is InvalidRequest} */
export function isTooLarge(error: unknown): error is InvalidRequest;
export type EncodedEntry = import("./entries.js").EncodedEntry;
export type Written = import("./entries.js").Written;
export type Transport = import("../core/transport.js").Transport;
export type Options = import("../core/transport.js").RetriedOptions & {
    truncate?: number;
};
import { InvalidRequest } from "../base/errors.js";
