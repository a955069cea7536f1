/**
 * Escapes control characters, since a message may quote a user's text.
 * @param {string} message @param {unknown} [error] The frames of its stack follow the message.
 */
export function warn(message: string, error?: unknown): void;
/** @param {unknown} error Any value can be thrown. */
export function textOfError(error: unknown): string;
/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name: string): Promise<any>;
/** 128 random bits in hex. */
export function uniqueId(): Promise<string>;
/** A unique name by which an operator finds this process: its host and its id, and a random suffix. */
export function processName(): Promise<string>;
/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces: AsyncIterator<Uint8Array>, onCancel?: (() => void) | undefined): ReadableStream<Uint8Array>;
export const hasNodeModules: boolean;
