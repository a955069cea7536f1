/**
 * Escapes control characters, since a message may quote a user's text.
 * @param {string} message @param {unknown} [error] The frames of its stack follow the message.
 */
export function warn(message: string, error?: unknown): void;
/** @param {unknown} error Any value can be thrown. */
export function textOfError(error: unknown): string;
