// Server-sent events.

import { onAbort } from "../base/time.js";

/**
 * @typedef {object} Stream
 * @property {(seconds: number) => Promise<Uint8Array | undefined>} read Undefined once it ends, breaks or is silent.
 * @property {(hasFailed: boolean) => void} close After a failure other nodes are asked first.
 */

/** raftd sends something every ten seconds. */
const SILENCE_SECONDS = 15;
export const RECONNECT_PAUSE_SECONDS = 0.05;

/**
 * The complete events of a stream, until it ends, breaks or is silent. Closes the stream.
 * @param {Stream | undefined} stream @param {AbortSignal} [signal] That of the stream's request.
 * @returns {AsyncGenerator<Record<string, string>, void>}
 */
export async function* eventsOf(stream, signal) {
  if (!stream) return;
  // The consumer may never ask for the next event.
  const stopListening = onAbort(signal, () => stream.close(false));
  const decoder = new TextDecoder();
  /** @type {Record<string, string>} */
  let fields = {};
  let piece;
  try {
    for (let rest = ""; !signal?.aborted && (piece = await stream.read(SILENCE_SECONDS));) {
      // Only new text is searched, since a line may have megabytes.
      const lines = decoder.decode(piece, { stream: true }).split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() ?? "";
      for (const line of lines) {
        if (signal?.aborted) return;
        if (line === "") {
          yield fields;
          fields = {};
        } else {
          const [name, value] = line.split(/: ?(.*)/s);
          fields[name] = value;
        }
      }
    }
  } finally {
    stopListening();
    stream.close(!piece && !signal?.aborted);
  }
}
