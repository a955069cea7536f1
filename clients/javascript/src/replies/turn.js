// The job of a reply that waits for one that carries out a decision.

import { Unavailable } from "../base/errors.js";
import { sleep } from "../base/time.js";
import { isUnattended } from "./outcomes.js";

/** The longest pause of a waiting job, and how long it keeps its worker from a job that is still queued. */
const TURN_SECONDS = 1;

/** A queued job frees its worker for the job that it waits for. The queue runs it again, and counts no attempt. */
class Postponed extends Unavailable {}

/**
 * Waits until the reply is the current one, and returns false if it has ended instead. Throws Postponed if the job
 * before it may need this worker.
 * @param {import("./log.js").ReplyLog} reply @param {boolean} isQueued @param {AbortSignal} signal
 */
export async function awaitTurn(reply, isQueued, signal) {
  const beganAt = performance.now();
  let hasWaited = false;
  for (let predecessor; (predecessor = await reply.predecessor()); hasWaited = true) {
    const waited = (performance.now() - beganAt) / 1000;
    const info = await predecessor.log.info();
    const isOpen = (await predecessor.review(info)).status === "open";
    if (isOpen && isQueued && info && isUnattended(info) && waited >= TURN_SECONDS) {
      throw new Postponed(`reply ${reply.log.name}: it waits for ${predecessor.id}. Run the job again.`);
    }
    await sleep(Math.min(0.02 + waited / 10, TURN_SECONDS), signal);
    signal.throwIfAborted();
  }
  return !hasWaited || await reply.isStarted();
}
