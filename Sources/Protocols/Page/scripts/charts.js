// The charts of the Cluster tab.

/** What the charts show, a sample a poll, since the page was opened. */
const samples = [];

function remember({ members }) {
  const time = Date.now() / 1000;
  const applied = Math.max(0, ...members.map((member) => member.last_applied ?? 0));
  const last = samples.at(-1);
  const isNext = last && time - last.time < 3 * SECONDS_BETWEEN_POLLS;
  const writes = isNext ? { value: Math.max(0, applied - last.applied) / (time - last.time) } : null;
  samples.push({ time, applied, writes, request: highest(members, "request_p99"), lag: highest(members, "lag") });
  while (samples[0].time < time - CHARTED_SECONDS) samples.shift();
}

/** The highest value that a member has, and whose it is. */
function highest(members, field) {
  const known = members.filter((member) => member[field] !== null);
  if (known.length === 0) return null;
  const worst = known.reduce((worst, member) => (member[field] > worst[field] ? member : worst));
  return { value: worst[field], member: worst.node_id };
}

function charts() {
  return el("div", { class: "charts" },
    chart("Writes per second", "writes", 10, (value) => number(value, value < 10 ? 1 : 0)),
    chart("Request p99, slowest member", "request", 0.001, milliseconds),
    chart("Maximum lag, in entries", "lag", 100, number));
}

/** - `scale`: the least that the height of the chart stands for, so that trifles do not look like peaks. */
function chart(title, field, scale, format) {
  const known = samples.filter((sample) => sample[field] !== null);
  const last = samples.at(-1)?.[field];
  const top = Math.max(...known.map((sample) => sample[field].value), 0);
  const path = svg("path", { d: line(field, Math.max(top, scale)) });
  return el("figure", {},
    el("figcaption", {}, title, el("strong", {}, last ? format(last.value) : "no data")),
    svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": "true" }, path),
    el("p", { class: "soft" },
      el("span", {}, `max ${format(top)}`),
      el("span", {}, last?.member && last.value > 0 ? `now ${last.member}` : ""),
      el("span", {}, `last ${duration(samples.at(-1).time - samples[0].time)}`)));
}

/** The path of a chart. It breaks where nothing was asked, as while the tab was hidden. */
function line(field, top) {
  const [start, end] = [samples[0].time, samples.at(-1).time];
  let [path, previous] = ["", -Infinity];
  for (const sample of samples) {
    if (sample[field] === null) continue;
    const x = (100 * (sample.time - start)) / Math.max(end - start, 1);
    const y = 98 - (94 * sample[field].value) / top;
    path += `${sample.time - previous < 3 * SECONDS_BETWEEN_POLLS ? "L" : "M"}${x.toFixed(2)} ${y.toFixed(1)}`;
    previous = sample.time;
  }
  return path;
}
