/** @param {import("./transport.js").Transport} transport @param {{ timeout?: number, signal?: AbortSignal }} options */
export function purge(transport: import("./transport.js").Transport, options: {
    timeout?: number | undefined;
    signal?: AbortSignal | undefined;
}): Promise<void>;
/**
 * `leftovers` are directories that
 *   the operator must delete.
 */
export type PurgeMember = {
    nodeId: string;
    reason: string | null;
    leftovers: string[];
};
