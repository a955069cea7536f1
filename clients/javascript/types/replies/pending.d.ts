/**
 * The changes that remove the pointer. Listings recognize an empty log by its state's names.
 * @param {boolean} hasEntries @param {Record<string, any>} state @param {number} replyTtl
 * @param {boolean} keepsDecisions @returns {import("../logs/entries.js").Changes}
 */
export function settling(hasEntries: boolean, state: Record<string, any>, replyTtl: number, keepsDecisions: boolean): import("../logs/entries.js").Changes;
/** @param {string} reply @param {unknown} message @param {boolean} isEncrypted */
export function partialEntry(reply: string, message: unknown, isEncrypted: boolean): Promise<{
    data: {
        encrypted?: boolean | undefined;
        id: string;
        reply: string;
        message: unknown;
        is_partial: boolean;
    };
}>;
/**
 * Only Python has the ciphers.
 * @param {string} name @param {Record<string, any> | null | undefined} marked A reply's state, or a pending entry.
 */
export function checkIsPlain(name: string, marked: Record<string, any> | null | undefined): void;
export function pointerTtl(needed: number | null, replyTtl: number): number | null;
export function waitingOf(state: Record<string, any> | null | undefined): string | undefined;
export function waitingCount(state: Record<string, any>): number;
