/**
 * The base URL of a node, without a trailing slash.
 * @param {unknown} given
 */
export function addressOf(given: unknown): string;
/**
 * A bearer token. No message contains it.
 * @param {unknown} given
 */
export function tokenOf(given: unknown): string;
/**
 * The certificates in a PEM text, in the strict layout that every TLS library reads.
 * @param {unknown} given
 */
export function authorityOf(given: unknown): string;
