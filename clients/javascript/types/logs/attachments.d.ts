/**
 * The items of a listing of sessions. Attachments are omitted, unless the prefix asks for them.
 * @template T @param {Transport} transport @param {Request} request @param {(log: any) => T} itemOf
 * @param {CallOptions} [options] @returns {AsyncGenerator<T, void>}
 */
export function visibleLogs<T>(transport: Transport, request: Request, itemOf: (log: any) => T, options?: import("../core/transport.js").CallOptions | undefined): AsyncGenerator<T, void, any>;
/**
 * Most logs have none, which costs no write.
 * @param {Transport} transport @param {string} conversation @param {CallOptions} options
 */
export function deleteAttachments(transport: Transport, conversation: string, options: CallOptions): Promise<void>;
export function pointerLogOf(conversation: string): string;
export function hasAttachmentName(name: string): boolean;
export type CallOptions = import("../core/transport.js").CallOptions;
export type Request = import("../core/transport.js").Request;
export type Transport = import("../core/transport.js").Transport;
