/**
 * The complete events of a stream, until it ends, breaks or is silent. Closes the stream.
 * @param {import("./transport.js").Stream | undefined} stream @param {AbortSignal} [signal] That of the stream's request.
 * @returns {AsyncGenerator<Record<string, string>, void>}
 */
export function eventsOf(stream: import("./transport.js").Stream | undefined, signal?: AbortSignal | undefined): AsyncGenerator<Record<string, string>, void>;
export const RECONNECT_PAUSE_SECONDS: 0.05;
