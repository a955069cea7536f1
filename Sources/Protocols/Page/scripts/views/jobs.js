// The Jobs tab.

/** The heading of each state's list, and that of its column of times. */
const JOB_STATES = new Map([
  ["running", ["Running", "Running for"]],
  ["failed", ["Failed", "Failed"]],
  ["waiting", ["Waiting", "Waiting for"]],
  ["delayed", ["Delayed", "Due in"]],
]);

/** The counts and the jobs of one `queue`, or of all. Without a `state`, it lists the running and the failed jobs. */
function jobs(parameters, signal) {
  const [queue, state, prefix] = ["queue", "state", "prefix"].map((name) => parameters.get(name) ?? "");
  let queues = [];
  const summary = queueList(async function* (count) {
    const { items, isLast } = queue
      ? { items: [await readJSON(pathOf("queues", queue), signal)], isLast: true }
      : await readQueues(signal);
    queues = items;
    yield* slicedPages(items, count, !isLast && `Only the first ${number(items.length)} are shown.`);
  });
  const states = JOB_STATES.has(state) ? [state] : ["running", "failed"];
  const lists = states.map((state) => jobList(state, () => queues, prefix, !queue, signal));
  const choices = [["Running and failed", ""], ["Waiting", "waiting"], ["Delayed", "delayed"]].map(([title, own]) =>
    choice(title, own === state, to("jobs", Object.entries({ queue, state: own, prefix }).filter(([, set]) => set))));
  const details = el("div", { hidden: "" }, el("p", { class: "bar" }, choices), states.map((state, place) =>
    el("section", { id: state, class: "wide" }, el("h2", {}, JOB_STATES.get(state)[0]), lists[place].elements)));
  let due = Infinity;
  const refresh = async () => {
    const cost = meter(signal);
    due = Infinity;
    await summary.refresh();
    if (!summary.failure) await Promise.all(lists.map((list) => list.refresh()));
    details.hidden = queues.length === 0;
    if (isForbidden(summary.failure)) return;
    const isCheap = cost.requests <= CHEAP_REQUESTS && cost.bytes <= CHEAP_BYTES;
    due = isCheap ? 0 : monotonicSeconds() + SECONDS_BETWEEN_SLOW_READS;
  };
  const steps = queue ? [trail(link(to("jobs"), "All queues"), el("strong", {}, shown(queue)))] : [];
  // A watch would report every change of a busy queue, and no passing time.
  const tick = () => monotonicSeconds() >= due && refresh();
  const elements = [...steps, ...summary.elements, details];
  return { tab: "jobs", search: "Job ID prefix", elements, list: { refresh }, tick };
}

const flagged = (content, isProblem) => (isProblem ? el("strong", { class: "warn" }, "▲ ", content) : content);

function queueList(pages) {
  const titles = ["Waiting", "Delayed", "Running", "Failed", "Workers", "Oldest wait", "Longest run"];
  return new List({
    columns: columnsOf("Queue:text", ...titles.map((title) => `${title}:number`)),
    kind: "queues",
    pages,
    item: queueRow,
    empty: "No queue has jobs.",
    size: FIRST_JOB_ROWS,
  });
}

function queueRow({ name, waiting, delayed, running, failed, workers, oldest_wait: wait, longest_run: run }) {
  const cells = [
    link(to("jobs", { queue: name }), shown(name)),
    ...[waiting, delayed, running].map((count) => number(count)),
    flagged(number(failed), failed > 0),
    number(workers),
    flagged(told(wait, duration), wait > LONG_WAIT_SECONDS),
    flagged(told(run, duration), run > LONG_RUN_SECONDS),
  ];
  return { id: name, cells, stamp: cells.map((cell) => cell.textContent ?? cell).join() };
}

function jobList(state, currentQueues, prefix, namesQueue, signal) {
  const source = ({ name }) => ({
    path: pathOf("queues", name, "/jobs"),
    query: `&state=${state}${prefix && `&prefix=${encodeURIComponent(prefix)}`}`,
    // By this machine's clock, since only the ages are free of skew.
    itemsOf: ({ jobs }) => jobs.map((job) => ({ ...job, queue: name, since: Date.now() - 1000 * job.age })),
  });
  const pages = async function* (count) {
    const queues = currentQueues().filter((queue) => queue[state] > 0 && isRequestable(queue.name));
    if (state !== "running") return yield* joinedPages(queues.map(source), count, signal);
    // The API lists running jobs by ID, which would bury a hung one.
    queues.sort((one, other) => other.longest_run - one.longest_run);
    const { items, isLast } = (await joinedPages(queues.map(source), MOST_SORTED_ROWS, signal).next()).value;
    const note = !isLast && `Only ${counted(items.length, "running job")} were read. Choose a queue or an ID prefix.`;
    yield* slicedPages(items.sort((one, other) => one.time - other.time), count, note);
  };
  return new List({
    columns: columnsOf("Job:title", "Queue:title short", "Worker:title", `${JOB_STATES.get(state)[1]}:number`,
      "Failures:number", "Deaths:number", `${state === "failed" ? "Reason" : "Last error"}:text rest reason`),
    kind: "jobs",
    pages,
    item: (job) => jobRow(job, namesQueue, signal),
    empty: `No ${prefix && "matching "}${state} jobs.`,
    size: FIRST_JOB_ROWS,
  });
}

function jobRow(job, namesQueue, signal) {
  const { queue, id, state, revision, worker, since, cancelled, failures, deaths, reason } = job;
  const isLong = job.age > { running: LONG_RUN_SECONDS, waiting: LONG_WAIT_SECONDS }[state];
  // Null if a stored time exceeds the range of Date.
  const moment = new Date(since + clockOffset).toJSON();
  const elapsed = moment && age(moment, state === "failed" ? " ago" : "", state === "delayed" ? -1 : 1);
  const cells = [
    shown(id),
    namesQueue && link(to("jobs", { queue }), shown(queue)),
    told(worker, shown),
    [flagged(elapsed, isLong), cancelled && soft(" cancelled")],
    failures || null,
    deaths || null,
    told(reason, (text) => el("bdi", {}, glimpse(text))),
  ];
  const unfold = () => [
    reason && reason !== glimpse(reason) && code(reason),
    awaited(jobData(job, signal)),
    ...(state === "failed" ? ["retry", "cancel"] : ["cancel"]).map((verb) => jobCommand(verb, job)),
  ];
  return { id: `${queue}/${id}`, cells, unfold, stamp: `${revision} ${isLong}` };
}

async function jobData({ queue, id }, signal) {
  const response = await read(pathOf(`queues/${encodeURIComponent(queue)}/jobs`, id), signal);
  const { data, reply } = parseExactly(await response.text());
  return [
    data === undefined ? soft("The job's data cannot be decoded.") : textViewer(JSON.stringify(data), "job.json"),
    reply && el("p", { class: "detail" },
      "Replies in ", link(to("log", { session: reply.conversation }), shownName(reply.conversation))),
  ];
}

function jobCommand(verb, { queue, id }) {
  const names = [queue, id];
  const words = ["raftctl jobs", verb, names.some((name) => name.startsWith("-")) && "--", ...names.map(shellWord)];
  return el("p", { class: "command" }, copyable(words.filter(Boolean).join(" ")));
}

/** Text as one argument of a shell. Quotes, backslashes and all that a clipboard or terminal might alter become octal
    escapes, so that no shell finds the end of the word early. */
function shellWord(text) {
  if (/^[\w/.:@%+,-]+$/.test(text)) return text;
  const escaped = text.replace(/['\\]|[^ -~\p{L}\p{N}]/gu, (character) =>
    Array.from(utf8(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join(""));
  return `${escaped === text ? "" : "$"}'${escaped}'`;
}
