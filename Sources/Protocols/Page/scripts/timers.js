// Countdowns of leases.

/** The latest `{ time, reading, failure }` of the leases in the viewport, by ID. `time` is in monotonic seconds. */
const timers = new Map();
let isReadingTimers = false;

/** The `{ id, load }` of a lease's timer. `load` returns `{ left, ttl }` in seconds; `left` is null if unknown. */
function leaseTimer({ name, token }, signal) {
  const load = async () => {
    try {
      const lease = await readJSON(pathOf("leases", name, "?remaining=true"), signal);
      return { left: lease.token === token ? lease.expires_in : 0, ttl: lease.ttl };
    } catch (failure) {
      if (failure.status === 404) return { left: 0 };
      throw failure;
    }
  };
  return { id: `${token} ${name}`, load };
}

function etcdLeaseTimer(id, signal) {
  const load = async () => {
    const { TTL: left = 0, grantedTTL: ttl } = await readEtcd("lease/timetolive", { ID: id }, signal);
    return { left: Math.max(0, Number(left)), ttl: Number(ttl) };
  };
  return { id: `etcd ${id}`, load };
}

/** A cell that follows a timer while it is in the viewport. `format` takes the current `{ left, ttl }`, and returns
    null for an unknown value. */
function timerCell(timer, format = remainingText) {
  return Object.assign(el("span", { class: "timer soft" }, "…"), { timer, format });
}

const remainingText = ({ left }) => (left === null ? null : left < 1 ? "< 1 s" : preciseDuration(left));

function updateTimers() {
  if (document.hidden || isLocked) return;
  const cells = [...document.querySelectorAll(".timer")].filter((cell) => {
    const { top, bottom } = cell.getBoundingClientRect();
    return bottom > 0 && top < innerHeight;
  });
  const wanted = new Map(cells.map(({ timer }) => [timer.id, timer]));
  for (const id of timers.keys()) if (!wanted.has(id)) timers.delete(id);
  // Timers stop without a leader, and the next leader restarts them.
  if (reach !== "latest") timers.clear();
  else if (!isReadingTimers) readTimers([...wanted.values()].filter(isDue), cells);
  cells.forEach(showTimer);
}

/** A lease is read again before half of its remaining time has passed, so that renewals appear in time. */
function isDue({ id }) {
  const { time = -Infinity, reading } = timers.get(id) ?? {};
  const interval = Math.min(SECONDS_BETWEEN_SLOW_READS, Math.max(1, (reading?.left ?? 4) / 2));
  return monotonicSeconds() - time >= interval;
}

/** One at a time, so that connections stay free for the health poll. */
async function readTimers(due, cells) {
  isReadingTimers = true;
  for (const { id, load } of due) {
    const time = monotonicSeconds();
    const outcome = await load().then((reading) => ({ reading }), (failure) => ({ failure }));
    if (outcome.failure?.name === "AbortError") break;
    timers.set(id, { time, ...outcome });
    cells.filter((cell) => cell.timer.id === id).forEach(showTimer);
  }
  isReadingTimers = false;
}

function showTimer(cell) {
  const { time, reading, failure } = timers.get(cell.timer.id) ?? {};
  if (time === undefined && reach === "latest") return;
  const left = typeof reading?.left === "number" ? reading.left - (monotonicSeconds() - time) : null;
  const text = reading ? cell.format({ ...reading, left }) : null;
  cell.classList.toggle("soft", text === null);
  cell.title = failure ? explain(failure) : "";
  if (cell.textContent !== (text ?? "unknown")) cell.textContent = text ?? "unknown";
}
