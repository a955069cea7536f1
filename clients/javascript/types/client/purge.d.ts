/**
 * @param {import("../core/transport.js").Transport} transport
 * @param {{ timeout?: number, signal?: AbortSignal }} options
 */
export function purge(transport: import("../core/transport.js").Transport, options: {
    timeout?: number | undefined;
    signal?: AbortSignal | undefined;
}): Promise<void>;
export type PurgeMember = import("../base/errors.js").PurgeMember;
