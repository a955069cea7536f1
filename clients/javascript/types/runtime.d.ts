/** @param {string} message */
export function warn(message: string): void;
/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name: string): Promise<any>;
/** 128 random bits in hex. */
export function uniqueId(): Promise<string>;
/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces: AsyncIterator<Uint8Array>, onCancel?: (() => void) | undefined): ReadableStream<Uint8Array>;
export const hasNodeModules: boolean;
