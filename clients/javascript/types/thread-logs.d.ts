/**
 * Runs `deleteKeys`. It makes further requests only if the keys with this prefix can include checkpoints.
 * @param {import("./client.js").Client} client @param {string} prefix
 * @param {import("./transport.js").CallOptions} options @param {() => Promise<number>} deleteKeys
 * @returns {Promise<number>}
 */
export function warnOfMissedThreads(client: import("./client.js").Client, prefix: string, options: import("./transport.js").CallOptions, deleteKeys: () => Promise<number>): Promise<number>;
