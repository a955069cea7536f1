// What Node.js, Deno and Bun have and a browser lacks. Nothing of it is loaded before it is needed.

import { toHex } from "./wire.js";

const { process } = /** @type {any} */ (globalThis);
export const hasNodeModules = Boolean(process?.versions?.node);

/** @type {Record<string, Promise<any>>} Each `import()` would resolve its module again. */
const modules = {};

/** Control characters, line separators, and the marks that reorder text. */
const UNPRINTABLE = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/**
 * Escapes control characters, since a message may quote a user's text.
 * @param {string} message @param {unknown} [error] The frames of its stack follow the message.
 */
export function warn(message, error) {
  const frames = error instanceof Error ? String(error.stack).match(/^ {4}at .*/gm) : null;
  const escaped = (/** @type {string} */ mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const text = [message, ...frames ?? []].map((line) => line.replace(UNPRINTABLE, escaped)).join("\n");
  if (hasNodeModules) process.emitWarning(text, "RaftdWarning");
  else console.warn(text);
}

/** @param {unknown} error Any value can be thrown. */
export function textOfError(error) {
  try {
    return String(error);
  } catch {
    return "a value without a description was thrown";
  }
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

/** A unique name by which an operator finds this process: its host and its id, and a random suffix. */
export async function processName() {
  const suffix = (await uniqueId()).slice(0, 16);
  // Deno would ask for a permission.
  if (!hasNodeModules || process.versions.deno) return `js-${suffix}`;
  return `${(await nodeModule("os")).hostname().replace(/[^\w.-]/g, "").slice(0, 64)}-${process.pid}-${suffix}`;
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
