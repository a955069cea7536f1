/**
 * Like `nodeFetch`, for a short text response.
 * @param {string} url @param {{ method: string, headers: Record<string, string>, ca?: string }} options
 * @param {Uint8Array} [body] @returns {Promise<import("./node-http.js").HttpResponse>}
 */
export function blockingFetch(url: string, { method, headers, ca }: {
    method: string;
    headers: Record<string, string>;
    ca?: string;
}, body?: Uint8Array | undefined): Promise<import("./node-http.js").HttpResponse>;
export function mayBlock(): boolean;
