// The timeline's marks and shaded periods, as text and in the charts.

const LISTED_MARKS = 12;
/** In order of precedence. */
const PERIOD_NAMES = { no_leader: "No leader", outage: "Outage", no_fault_tolerance: "No fault tolerance" };

const symbolOf = ({ kind }) => ({ failed: "✕", stopped: "▽", elected: "◆", started: "○", returned: "○" })[kind] ?? "■";
const isOutage = ({ kind }) => kind === "failed" || kind === "stopped";

/** An election may take less than a second. */
const elapsedText = (span) => (span < 1000 ? milliseconds(span / 1000) : preciseDuration(span / 1000));

/** The mark that follows a failure or a stop of the same member, if there is one. `marks` are sorted by time. */
function endOfOutage(outage, marks) {
  return marks.slice(marks.indexOf(outage) + 1).find((mark) =>
    mark.member === outage.member && (isObserved(mark) || ["removed", "replaced"].includes(mark.kind)));
}

/** How long a member was away; empty if that is unknown. */
function outcomeOf(outage, { marks, end }) {
  const next = endOfOutage(outage, marks);
  const outcome = next
    ? { returned: "back", removed: "removed", replaced: "replaced" }[next.kind]
    : report?.members.some(({ node_id: name, role }) => name === outage.member && role === "silent") && "not back";
  return outcome ? `; ${outcome} after ${elapsedText((next?.time ?? end) - outage.time)}` : "";
}

/** A member's return is part of the row of its outage. In a long list, failures and then stops are omitted last. */
function markList(shown) {
  const ends = shown.marks.filter(isOutage).map((outage) => endOfOutage(outage, shown.marks));
  const marks = shown.marks.filter((mark) => mark.kind !== "returned" || !ends.includes(mark));
  const weight = ({ kind }) => ({ failed: 2, stopped: 1 })[kind] ?? 0;
  const listed = [...marks].sort((one, other) => weight(one) - weight(other)).slice(-LISTED_MARKS);
  const omitted = marks.length - listed.length;
  return el("ol", { class: "marks" },
    marks.filter((mark) => listed.includes(mark)).map((mark) =>
      el("li", { "data-kind": mark.kind },
        el("span", { class: "symbol" }, symbolOf(mark)), soft(` ${clockTime(mark.time)} `),
        isOutage(mark) ? el("strong", {}, visible(mark.message), outcomeOf(mark, shown)) : visible(mark.message))),
    omitted > 0 && el("li", { class: "soft" }, `${omitted} more in the charts`));
}

/** Failures are drawn last, so that no other mark covers them. */
function markLines(shown) {
  return [...shown.marks].sort((one, other) => (one.kind === "failed") - (other.kind === "failed")).map((mark) => {
    const x = percentOf(mark.time, shown);
    return svg("g", { class: "mark", "data-kind": mark.kind },
      svg("line", { x1: x, x2: x, y2: "100%" }), svg("text", { x, y: -3 }, symbolOf(mark)));
  });
}

/** Names the outages above a chart as far as there is space, failures first. Distances are percentages of its width. */
function outageLabels(shown) {
  const taken = [];
  const outages = ["failed", "stopped"].flatMap((wanted) => shown.marks.filter(({ kind }) => kind === wanted));
  return outages.map(({ time, kind, member }) => {
    const share = Number(shareOf(time, shown));
    const distance = Math.min(...taken.map((other) => Math.abs(other - share)));
    if (distance < 20) return null;
    taken.push(share);
    const classes = `label ${share > 80 ? "last" : ""} ${distance < 55 ? "optional" : ""}`;
    const name = visible(member).replace(/^.{2,}(.{9})$/u, "…$1");
    return svg("text", { class: classes, "data-kind": kind, x: `${share}%`, y: -20 },
      `${name} ${kind === "failed" ? "failed" : "shut down"}`);
  });
}

/** The kind with precedence is drawn last. */
function shadesOf(shown) {
  return Object.keys(PERIOD_NAMES).reverse().map((kind) =>
    shown.periods.filter((period) => period.kind === kind).map(({ start, end }) => {
      const left = Math.max(0, shareOf(start, shown));
      const width = Math.min(100, shareOf(end, shown)) - left;
      // A rectangle without width would have no outline either.
      return svg("rect", { class: kind, x: `${left}%`, width: `${Math.max(width, 0.01).toFixed(2)}%`, height: "100%" });
    }));
}

/** The name and the total duration of periods of one kind. */
function periodText(periods) {
  const span = periods.reduce((sum, { start, end }) => sum + end - start, 0);
  const count = periods.length > 1 ? ` in ${periods.length} periods` : "";
  const ongoing = periods.at(-1).isOngoing ? ", ongoing" : "";
  return `${PERIOD_NAMES[periods[0].kind]} for ${elapsedText(span)}${count}${ongoing}`;
}

function periodLegend({ periods }) {
  return el("ul", { class: "periods" }, Object.keys(PERIOD_NAMES).map((kind) => {
    const own = periods.filter((period) => period.kind === kind);
    const swatch = svg("svg", { "aria-hidden": "true" }, svg("rect", { class: kind, width: "100%", height: "100%" }));
    return own.length > 0 && el("li", {}, swatch, periodText(own));
  }));
}

/** The mark or else the period at the cursor, if there is one. */
function annotationAt(time, { start, end, interval, marks, periods }) {
  const mark = nearest(marks, time, Math.max(interval / 2, (end - start) / 100));
  if (mark) return `${symbolOf(mark)} ${visible(mark.member)} ${mark.kind}`;
  const current = periods.filter((period) => period.start <= time && time <= period.end);
  const worst = Object.keys(PERIOD_NAMES).map((kind) => current.find((period) => period.kind === kind)).find(Boolean);
  return worst !== undefined && periodText([worst]);
}
