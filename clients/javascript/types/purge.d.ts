/** @param {import("./transport.js").Transport} transport @param {{ timeout?: number, signal?: AbortSignal }} options */
export function purge(transport: import("./transport.js").Transport, options: {
    timeout?: number | undefined;
    signal?: AbortSignal | undefined;
}): Promise<void>;
export type PurgeMember = import("./errors.js").PurgeMember;
