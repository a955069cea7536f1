// What Node.js, Deno and Bun have and a browser lacks. Nothing of it is loaded before it is needed.

import { toHex } from "./wire.js";

const { process } = /** @type {any} */ (globalThis);
export const hasNodeModules = Boolean(process?.versions?.node);

/** @type {Record<string, Promise<any>>} Each `import()` would resolve its module again. */
const modules = {};

/** @param {string} message */
export function warn(message) {
  if (hasNodeModules) process.emitWarning(message, "RaftdWarning");
  else console.warn(message);
}

/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name) {
  return modules[name] ??= import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);
}

/** 128 random bits in hex. */
export async function uniqueId() {
  const source = globalThis.crypto ?? (await nodeModule("crypto")).webcrypto;
  return toHex(source.getRandomValues(new Uint8Array(16)));
}

/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces, onCancel) {
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      onCancel?.();
      await pieces.return?.();
    },
  }, { highWaterMark: 0 });
}
