// What becomes of a job after an attempt. The rules are those of Python's `_jobs/outcomes.py`.

import { ReplyEnded, ReplyError, Unavailable } from "./errors.js";
import { publicReason } from "./reply-log.js";

/** @typedef {import("./queue-layout.js").Progress} Progress */
/** @typedef {{ concurrency: number, attempts: number, leaseTtl: number, backoff: number, grace: number }} Settings */
/** @typedef {{ kind: "requeue", failures: number, deaths: number, delay: number }} Requeue No delay: the same position. */
/** @typedef {{ kind: "set aside", failures: number, deaths: number, reason: string, publicReason: string }} SetAside */
/** @typedef {{ kind: "complete" } | Requeue | SetAside} JobOutcome */

const DEATHS_BEFORE_ISOLATION = 2;
const MAX_BACKOFF_SECONDS = 3600;
const OUTAGE_DELAY_SECONDS = 1;
const MAX_REASON_CHARACTERS = 1000;
const DIED = "its worker died or stalled";
const UNDECODABLE = "the job cannot be decoded";

/** @param {Progress} progress */
export const needsIsolation = ({ deaths }) => deaths >= DEATHS_BEFORE_ISOLATION;

/** @param {{ failures: number, deaths: number }} counts @returns {Requeue} */
export function handedBack({ failures, deaths }, delay = 0) {
  return { kind: "requeue", failures, deaths, delay };
}

/** @param {Progress} progress @returns {SetAside} */
export function undecodable({ failures, deaths }) {
  return { kind: "set aside", failures, deaths, reason: UNDECODABLE, publicReason: UNDECODABLE };
}

/**
 * Its lease has expired while the cluster was available.
 * @param {Progress} progress @param {Settings} settings @returns {JobOutcome}
 */
export function afterDeath(progress, { attempts }) {
  // It was still waiting for the worker's other jobs.
  if (needsIsolation(progress) && !progress.alone) return handedBack(progress);
  const counts = { failures: progress.failures, deaths: progress.deaths + 1 };
  if (!progress.alone || counts.failures + counts.deaths < attempts) return handedBack(counts);
  return { kind: "set aside", ...counts, reason: DIED, publicReason: DIED };
}

/**
 * The handler has thrown while it held its lease. Deaths do not count here: other jobs may have caused them.
 * @param {Progress} progress @param {unknown} error @param {Settings} settings @returns {JobOutcome}
 */
export function afterError(progress, error, { attempts, backoff }) {
  if (error instanceof ReplyEnded) return { kind: "complete" };
  const isFinal = error instanceof ReplyError;
  if (!isFinal && isOutage(error)) return handedBack(progress, OUTAGE_DELAY_SECONDS);
  const counts = { failures: progress.failures + 1, deaths: progress.deaths };
  if (isFinal || counts.failures >= attempts) {
    const reason = describe(error).slice(0, MAX_REASON_CHARACTERS);
    return { kind: "set aside", ...counts, reason, publicReason: publicReason(error) };
  }
  const delay = backoff * 2 ** Math.min(progress.failures, 64) * (1 + Math.random() / 4);
  return handedBack(counts, Math.min(delay, MAX_BACKOFF_SECONDS));
}

/**
 * Whether the error, or one that caused it, says that no node responded.
 * @param {unknown} error
 */
export function isOutage(error) {
  const errors = new Set([error]);
  for (const each of errors) {
    if (each instanceof Unavailable) return true;
    if (each instanceof Error) errors.add(each.cause);
    if (each instanceof AggregateError) each.errors.forEach((inner) => errors.add(inner));
  }
  return false;
}

/** @param {unknown} error Any value can be thrown. */
export function describe(error) {
  try {
    return String(error);
  } catch {
    return "a value without a description was thrown";
  }
}
