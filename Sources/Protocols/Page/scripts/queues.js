// The figures of the job queues, and the warning about them below the health status.

/** The queues that had a problem at the last read, the most urgent first. */
let problemQueues = [];
/** In monotonic seconds. */
let nextQueueCheck = 0;

/** Reads several listings as one, in pages of `{ items, isLast }`. A page is short after MOST_REQUESTS requests.
    - `sources`: the `{ path, query, itemsOf }` of each listing. */
async function* joinedPages(sources, count, signal) {
  for (let index = 0, after = ""; ; count = ROWS) {
    const items = [];
    for (let requests = 0; requests < MOST_REQUESTS && index < sources.length && items.length < count; requests += 1) {
      const { path, query = "", itemsOf } = sources[index];
      const page = await readJSON(`${path}?limit=${Math.min(count - items.length, MOST_ROWS)}${query}${after}`, signal);
      items.push(...itemsOf(page));
      after = page.next === null ? "" : `&start_after=${encodeURIComponent(page.next)}`;
      if (page.next === null) index += 1;
    }
    yield { items, isLast: index === sources.length };
  }
}

/** The `{ items, isLast }` of the queues that the token may read, the most urgent first. Updates the warning. */
async function readQueues(signal) {
  const source = { path: "v1/queues", itemsOf: (page) => page.queues };
  const { items, isLast } = (await joinedPages([source], MOST_SORTED_ROWS, signal).next()).value;
  items.sort((one, other) => problemsOf(other).length - problemsOf(one).length);
  problemQueues = items.filter((queue) => problemsOf(queue).length > 0);
  nextQueueCheck = monotonicSeconds() + SECONDS_BETWEEN_SLOW_READS;
  showJobWarning(isLast ? "" : `Only the first ${counted(items.length, "queue")} were checked.`);
  return { items, isLast };
}

/** Keeps the warning current on every tab. A token without access is not tried again. */
async function checkQueues() {
  if (monotonicSeconds() < nextQueueCheck) return;
  nextQueueCheck = Infinity;
  try {
    await readQueues(AbortSignal.timeout(15000));
  } catch (failure) {
    if (isForbidden(failure) || isLocked) return clearJobWarning();
    nextQueueCheck = 0;
    showJobWarning(`Could not check the jobs: ${failure.message}`);
  }
}

/** @type {(queue: Fields) => string[]} */
function problemsOf({ failed, longest_run: run, oldest_wait: wait }) {
  return [
    failed > 0 && `${counted(failed, "job")} failed`,
    run > LONG_RUN_SECONDS && `a job has been running for ${duration(run)}`,
    wait > LONG_WAIT_SECONDS && `a job has been waiting for ${duration(wait)}`,
  ].filter(Boolean);
}

function showJobWarning(note) {
  const omitted = problemQueues.length - WARNED_QUEUES;
  const lines = problemQueues.slice(0, WARNED_QUEUES).map((queue) =>
    el("li", {}, link(to("jobs", { queue: queue.name }), shown(queue.name)), `: ${problemsOf(queue).join("; ")}.`));
  if (omitted > 0) lines.push(el("li", {}, link(to("jobs"), counted(omitted, "more queue"))));
  update(byId("job-warning"), el("div", { id: "job-warning" },
    lines.length > 0 && [el("strong", { class: "warn" }, "▲ Jobs need attention"), el("ul", {}, lines)],
    note && el("p", { class: "soft" }, note)));
  showTitle();
}

function clearJobWarning() {
  problemQueues = [];
  showJobWarning("");
}
