// The events of the Cluster tab.

const VISIBLE_EVENTS = 5;

/** From 0 for a routine step to 4 for an error. */
function importanceOf({ level, id, message }) {
  if (level !== "info") return level === "warning" ? 3 : 4;
  // Only changes of members have an ID. A request is followed by its result, and a new learner is usually promoted.
  if (id) return id.startsWith("added") || message.includes(", asked by ") ? 1 : 2;
  return /^leader in term|^the leader .* is down|^shutting down| again$/.test(message) ? 2 : 0;
}

/** The rows to show, in their order, which is newest first. Problems and results of the last hour precede older ones.
    A message that differs from a newer one only in a figure counts as routine, so that it displaces no other. */
function mostImportant(rows) {
  const patterns = rows.map(({ message }) => message.replace(/[\d.]+ (m?s|%|\w*B|bytes|entries)(?!\w)|term \d+/g, ""));
  const scored = rows.map((row, place) => {
    const importance = patterns.indexOf(patterns[place]) === place ? importanceOf(row) : 0;
    const isRecent = secondsSince(row.time) < CHARTED_SECONDS.at(-1);
    return { row, score: importance > 0 && isRecent ? importance + 4 : importance };
  });
  const chosen = scored.sort((one, other) => other.score - one.score).slice(0, VISIBLE_EVENTS).map(({ row }) => row);
  return rows.filter((row) => chosen.includes(row));
}

/** Unless all are shown, a row combines the events with the same message, and has the period in which they occurred. */
function events({ events }, showsAll, toggle) {
  const columns = columnsOf("Time (UTC)", "Node", "Event:message rest");
  const all = events.map((event) => ({ ...event, first: event.time, nodes: [event.node_id] }));
  const combined = [...new Set(all.map((event) => event.message))]
    .map((message) => all.filter((event) => event.message === message))
    .map((repeats) => ({ ...repeats[0], first: repeats.at(-1).time, nodes: repeats.map((event) => event.node_id) }));
  const important = mostImportant(combined);
  const text = (time) => time.slice(5, 19).replace("T", " ");
  const stamp = (time) => el("time", { datetime: time, title: time }, text(time));
  const rows = (showsAll ? all : important).map(({ time, first, nodes, level, message }) => row(columns, [
    [stamp(time), text(first) !== text(time) && el("span", { class: "portion soft" }, " first ", stamp(first))],
    [...new Set(nodes)].sort().join(", "),
    [level !== "info" && el("strong", { class: level === "warning" ? "warn" : "bad" }, `${level}: `), visible(message),
      nodes.length > 1 && soft(` ×${nodes.length}`)],
  ]));
  const none = el("p", { class: "soft" }, "No events.");
  const more = all.length > important.length &&
    el("button", { class: "button more", onclick: toggle }, showsAll ? "Show fewer" : `Show all ${all.length} events`);
  return el("section", {}, el("h2", {}, "Events"), rows.length > 0 ? table(columns, "events", rows) : none, more);
}
