// The members' figures of the last hour. Times are Unix times in milliseconds, by the nodes' clocks.

/** All that `/v1/cluster/timeline` has returned since the page was opened, since a member loses its samples when it
    stops. `series` has the samples by member, and `marks` the marks by ID. `total` has the cluster's samples. */
const timeline = {
  end: null, interval: 0, members: [], series: new Map(), total: [], marks: new Map(), periods: [], failure: null,
};
let nextTimelineRead = 0;

/** Returns false if it is too early for another request. */
async function readTimeline() {
  if (monotonicSeconds() < nextTimelineRead) return false;
  nextTimelineRead = Infinity;
  const due = monotonicSeconds() + SECONDS_BETWEEN_TIMELINE_READS;
  try {
    mergeTimeline(await (await request("v1/cluster/timeline", AbortSignal.timeout(15000))).json());
    timeline.failure = null;
  } catch (failure) {
    timeline.failure = failure;
  }
  nextTimelineRead = due;
  return true;
}

function mergeTimeline(response) {
  const { time: end, interval, members, marks, total } = response;
  const isRecent = ({ time }) => time >= end - 1000 * CHARTED_SECONDS.at(-1);
  for (const { node_id: name, samples: columns } of members) {
    const samples = samplesOf(columns).map((sample, index) => ({ ...sample, isFirst: index === 0 }));
    timeline.series.set(name, extended(timeline.series.get(name), samples));
  }
  for (const [name, samples] of timeline.series) timeline.series.set(name, samples.filter(isRecent));
  timeline.total = extended(timeline.total, samplesOf(total)).filter(isRecent);
  for (const period of timeline.periods) period.isOngoing = false;
  replaceObservations(response);
  timeline.periods = timeline.periods.filter((period) => isRecent({ time: period.end }));
  for (const mark of [...marks, ...startMarks()]) {
    // A member that was away records a change late.
    if (mark.time < (timeline.marks.get(mark.id)?.time ?? Infinity)) timeline.marks.set(mark.id, mark);
  }
  for (const [id, mark] of timeline.marks) if (!isRecent(mark)) timeline.marks.delete(id);
  Object.assign(timeline, { end, interval, members: members.map((member) => member.node_id) });
}

function samplesOf(columns) {
  return (columns?.time ?? []).map((_, index) =>
    Object.fromEntries(Object.entries(columns).map(([field, values]) => [field, values[index]])));
}

/** `samples`, preceded by the known ones that are older. */
function extended(known, samples) {
  return [...(known ?? []).filter(({ time }) => time < (samples[0]?.time ?? Infinity)), ...samples];
}

const isObserved = ({ kind }) => ["failed", "stopped", "returned"].includes(kind);

/** The IDs and times of observed marks, and the periods, depend on which members respond. A response therefore
    replaces those since its first sample, and the older ones that it repeats. */
function replaceObservations({ time: now, interval, members, marks, total, periods }) {
  const since = Math.min(...[total, ...members.map(({ samples }) => samples)].map((each) => each?.time[0] ?? now));
  for (const [id, known] of timeline.marks) {
    if (!isObserved(known)) continue;
    const alike = marks.filter(({ kind, member }) => kind === known.kind && member === known.member);
    if (known.time >= since || nearest(alike, known.time, interval)) timeline.marks.delete(id);
  }
  const fresh = periods.map(({ kind, start, end }) => ({ kind, start, end: end ?? now, isOngoing: end === null }));
  const earlier = [];
  for (const known of timeline.periods.filter(({ start }) => start < since)) {
    const same = fresh.find(({ kind, start, end }) => kind === known.kind && start <= known.end && end >= known.start);
    if (same) same.start = Math.min(same.start, known.start);
    else earlier.push(known);
  }
  timeline.periods = [...earlier, ...fresh];
}

/** They explain why a member's line begins late. */
function startMarks() {
  return (report?.members ?? []).filter((member) => member.started).map(({ node_id: member, started }) => (
    { id: `${started} ${member}`, time: Date.parse(started), kind: "started", member, message: `started ${member}` }
  ));
}

/** The last `seconds` of the timeline, or less if it is shorter. A former member appears while it has samples. */
function timelineWindow(seconds) {
  const { end, interval } = timeline;
  const isShown = ({ time }) => time >= end - 1000 * seconds && time <= end;
  const series = [...timeline.series]
    .map(([name, samples], index) => ({ name, index, samples: samples.filter(isShown) }))
    .filter(({ name, samples }) => samples.length > 0 || timeline.members.includes(name));
  const marks = [...timeline.marks.values()].filter(isShown).sort((one, other) => one.time - other.time);
  const total = timeline.total.filter(isShown);
  const periods = timeline.periods.filter((period) => period.end >= end - 1000 * seconds && period.start <= end);
  const times = [
    ...[...series.flatMap(({ samples }) => samples), ...total, ...marks].map(({ time }) => time),
    ...periods.map((period) => Math.max(period.start, end - 1000 * seconds)),
  ];
  const start = times.reduce((earliest, time) => Math.min(earliest, time), end - 12 * interval);
  return { start, end, interval, series, total, marks, periods };
}

/** The item whose time is nearest to `time`, if one is within `distance`. */
function nearest(items, time, distance) {
  const away = (item) => Math.abs(item.time - time);
  return items.filter((item) => away(item) <= distance).sort((one, other) => away(one) - away(other))[0];
}

/** Splits samples into runs without a gap. A restart, a stall, a step of the clock or a null value ends a run. */
function runsOf(samples, field, interval) {
  const runs = [];
  let previous = null;
  for (const sample of samples) {
    const elapsed = previous && !sample.isFirst ? sample.time - previous.time : 0;
    previous = typeof sample[field] === "number" ? sample : null;
    if (!previous) continue;
    if (elapsed > 0 && elapsed < 1.5 * interval) runs.at(-1).push(sample);
    else runs.push([sample]);
  }
  return runs;
}
