// Warnings for the application's log.

import { globalProcess, hasNodeModules } from "./runtime.js";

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
  if (hasNodeModules) globalProcess.emitWarning(text, "RaftdWarning");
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
