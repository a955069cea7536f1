/**
 * Puts the nearest nodes first. Equal ones keep their random order, and the one in use stays in use.
 * @param {ClusterNode[]} nodes
 * @param {Map<string, number>} roundTrips By address. Absent or infinite for a node that is not ready.
 * @param {number} measuredFrom
 */
export function rank(nodes: ClusterNode[], roundTrips: Map<string, number>, measuredFrom: number): void;
/** Only calls start a survey, so an idle client has no timer. */
export class Surveyor {
    /** @param {ClusterNode[]} nodes Reordered in place. @param {string} [authority] */
    constructor(nodes: ClusterNode[], authority?: string | undefined);
    /** @returns {Promise<void> | undefined} The survey that it has started, which never rejects. */
    startIfDue(now?: number): Promise<void> | undefined;
    #private;
}
export type ClusterNode = import("./nodes.js").ClusterNode;
