// Workers of job queues in the test's process.

import process from "node:process";

/** Seconds that no test waits for. */
export const LONG = 600;
export const warnings = [];
process.removeAllListeners("warning").on("warning", ({ message }) => warnings.push(message));

/** Runs a worker until the action ends. */
export async function working(queue, handler, options, action) {
  const stop = new AbortController();
  const worker = queue.work(handler, { leaseTtl: LONG, backoff: 0, grace: 0, ...options, signal: stop.signal });
  try {
    await Promise.race([worker, action()]);
  } finally {
    stop.abort();
    await worker;
  }
}

/** Works until only failed jobs are left. Returns the attempts. */
export async function runAll(queue, action = () => {}, options = {}) {
  const jobs = [];
  await queue.work((job) => (jobs.push(job), action(job)), {
    leaseTtl: LONG,
    backoff: 0,
    untilEmpty: true,
    ...options,
  });
  return jobs;
}
