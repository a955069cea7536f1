/** For one list, since it caches its lookups. */
export class Rules {
    /**
     * @param {string[]} given @param {(url: string) => boolean} isAllowed Whether the client could be given an address.
     * @param {Resolver} resolve
     */
    constructor(given: string[], isAllowed: (url: string) => boolean, resolve: Resolver);
    /**
     * Undefined if nothing may be learned from that address. Throws for a malformed or incomplete document.
     * @param {any} document What `source` has sent for `/v1/members`. @param {string} source @param {Members} [known]
     * @returns {Promise<Members | undefined>}
     */
    members(document: any, source: string, known?: Members | undefined): Promise<Members | undefined>;
    #private;
}
/**
 * The IP addresses of a name, or none if the lookup fails.
 */
export type Resolver = (name: string) => Promise<string[]>;
/**
 * What a client knows of its cluster's members.
 */
export type Members = {
    clusterId: string;
    /**
     * The value of the header Raftd-Members for this list.
     */
    tag: string;
    /**
     * A higher one is newer.
     */
    index: number;
    /**
     * The addresses of the members that have no given address of their own.
     */
    learned: string[];
    /**
     * The given addresses that lead to a member.
     */
    listed: string[];
    /**
     * The given addresses that led to a member in an earlier list, and no longer do.
     */
    departed: string[];
};
