// What Node.js, Deno and Bun have and a browser lacks. Nothing of it is loaded before it is needed.

export const globalProcess = /** @type {any} */ (globalThis).process;
export const hasNodeModules = Boolean(globalProcess?.versions?.node);

/** @type {Record<string, Promise<any>>} Each `import()` would resolve its module again. */
const modules = {};

/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name) {
  return modules[name] ??= import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`);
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
