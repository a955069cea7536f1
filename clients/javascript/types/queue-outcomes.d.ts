/** @param {{ failures: number, deaths: number }} counts @returns {Requeue} */
export function handedBack({ failures, deaths }: {
    failures: number;
    deaths: number;
}, delay?: number): Requeue;
/** @param {Progress} progress @returns {SetAside} */
export function undecodable({ failures, deaths }: Progress): SetAside;
/**
 * Its lease has expired while the cluster was available.
 * @param {Progress} progress @param {Settings} settings @returns {JobOutcome}
 */
export function afterDeath(progress: Progress, { attempts }: Settings): JobOutcome;
/**
 * The handler has thrown while it held its lease. Deaths do not count here: other jobs may have caused them.
 * @param {Progress} progress @param {unknown} error @param {Settings} settings @returns {JobOutcome}
 */
export function afterError(progress: Progress, error: unknown, { attempts, backoff }: Settings): JobOutcome;
/**
 * Whether the error, or one that caused it, says that no node responded.
 * @param {unknown} error
 */
export function isOutage(error: unknown): boolean;
/** @param {unknown} error Any value can be thrown. */
export function describe(error: unknown): string;
export function needsIsolation({ deaths }: Progress): boolean;
export type Progress = import("./queue-layout.js").Progress;
export type Settings = {
    concurrency: number;
    attempts: number;
    leaseTtl: number;
    backoff: number;
    grace: number;
};
/**
 * No delay: the same position.
 */
export type Requeue = {
    kind: "requeue";
    failures: number;
    deaths: number;
    delay: number;
};
export type SetAside = {
    kind: "set aside";
    failures: number;
    deaths: number;
    reason: string;
    publicReason: string;
};
export type JobOutcome = {
    kind: "complete";
} | Requeue | SetAside;
import { publicReason } from "./reply-log.js";
