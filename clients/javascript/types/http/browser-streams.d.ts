/**
 * Records an event stream until its connection aborts.
 * @param {string} url @param {AbortController} connection
 */
export function trackStream(url: string, connection: AbortController): void;
/**
 * Frees connections for as long as the request has no response.
 * @param {string} url @param {Promise<Response>} response
 */
export function unblocked(url: string, response: Promise<Response>): Promise<Response>;
