/**
 * For a file stream, returns a function that takes the digest of what was read, and throws if the file has changed
 * other than by growing. It examines the descriptor, so a file that is replaced or deleted is uploaded as it was.
 * @param {any} stream @param {import("./source.js").NodeModules} modules
 * @returns {((digest: string) => Promise<void>) | undefined}
 */
export function guardFile(stream: any, modules: import("./source.js").NodeModules): ((digest: string) => Promise<void>) | undefined;
/** @param {string} what */
export function changed(what: string): SourceChanged;
import { SourceChanged } from "../base/errors.js";
