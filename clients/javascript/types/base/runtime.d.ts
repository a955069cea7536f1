/**
 * The name is computed, so that bundlers for browsers leave it alone.
 * @param {string} name
 */
export function nodeModule(name: string): Promise<any>;
/**
 * @param {AsyncIterator<Uint8Array>} pieces @param {() => void} [onCancel] Ends a pending read.
 * @returns {ReadableStream<Uint8Array>}
 */
export function streamOf(pieces: AsyncIterator<Uint8Array>, onCancel?: (() => void) | undefined): ReadableStream<Uint8Array>;
export const globalProcess: any;
export const hasNodeModules: boolean;
