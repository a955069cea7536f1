/**
 * The changes that remove the pointer. Release 0.7 recognizes an empty log only without state.
 * @param {boolean} hasEntries @param {Record<string, any>} state @param {number} replyTtl
 * @returns {import("./entries.js").Changes}
 */
export function settling(hasEntries: boolean, state: Record<string, any>, replyTtl: number): import("./entries.js").Changes;
/** @param {string} reply @param {unknown} message */
export function partialEntry(reply: string, message: unknown): Promise<{
    data: {
        id: string;
        reply: string;
        message: unknown;
        is_partial: boolean;
    };
}>;
export function pointerTtl(needed: number | null, replyTtl: number): number | null;
