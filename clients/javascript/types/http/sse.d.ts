/**
 * The complete events of a stream, until it ends, breaks or is silent. Closes the stream.
 * @param {Stream | undefined} stream @param {AbortSignal} [signal] That of the stream's request.
 * @returns {AsyncGenerator<Record<string, string>, void>}
 */
export function eventsOf(stream: Stream | undefined, signal?: AbortSignal | undefined): AsyncGenerator<Record<string, string>, void>;
export const RECONNECT_PAUSE_SECONDS: 0.05;
export type Stream = {
    /**
     * Undefined once it ends, breaks or is silent.
     */
    read: (seconds: number) => Promise<Uint8Array | undefined>;
    /**
     * After a failure other nodes are asked first.
     */
    close: (hasFailed: boolean) => void;
};
