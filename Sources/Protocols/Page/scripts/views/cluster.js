// The Cluster tab.

const RECENT_EVENTS = 5;

function cluster() {
  const [above, below] = [el("div", {}, el("div", {})), el("div", {}, el("div", {}))];
  const charts = new Charts();
  const limited = () => el("p", { class: "note neutral" },
    "Cluster health requires a token created with ", el("code", {}, "--read metrics"),
    ". The other tabs show the data that you may read.");
  let showsAll = false;
  const toggleEvents = () => {
    showsAll = !showsAll;
    tick();
  };
  const expanded = new Set();
  const toggleDetails = (name, button) => {
    if (!expanded.delete(name)) expanded.add(name);
    // So that `update` keeps the button, and with it the focus.
    button.setAttribute("aria-expanded", expanded.has(name));
    tick();
  };
  const tick = () => {
    const summary = report ? [members(report, expanded, toggleDetails), lastBackup(report)] : isLimited && limited();
    update(above.firstChild, el("div", {}, summary));
    update(below.firstChild, el("div", {}, report && events(report, showsAll, toggleEvents)));
    charts.element.hidden = !report;
    if (report && reach !== "nothing") charts.refresh();
  };
  tick();
  return { tab: "cluster", elements: [above, charts.element, below], tick };
}

function members({ members }, expanded, toggle) {
  const columns = columnsOf(
    "Node", "Role:role", "Term:number", "Commit index:number", "Applied index:number", "Lag:number", "Fsync p99:number",
    "Disk free:number", "State size:number");
  const committed = Math.max(...members.map((member) => member.commit_index ?? member.last_applied ?? 0));
  const rows = members.map((member) => {
    const isExpanded = expanded.has(member.node_id);
    const button = el("button", {
      class: "unfold", "aria-expanded": String(isExpanded), onclick: () => toggle(member.node_id, button),
    }, el("strong", {}, shown(member.node_id)));
    const body = row(columns, [button, roleOf(member, committed), ...figuresOf(member)]);
    body.append(el("tr", { role: "row", hidden: !isExpanded && "" },
      el("td", { role: "cell", colspan: columns.length }, detailsOf(member))));
    return body;
  });
  return el("div", { class: "wide" }, table(columns, "members", rows));
}

/** `committed` is the cluster's commit index. */
function roleOf(member, committed) {
  const { role, votes, promoting, silent_for: silence, last_applied: applied, contents_missing: missing } = member;
  if (role === "silent") {
    const time = silence === null ? ", never seen" : ` for ${duration(silence)}`;
    return [told(votes, () => (votes ? "voter, " : "learner, ")), el("strong", { class: "bad" }, "unreachable", time)];
  }
  if (role !== "learner" && !promoting) return role;
  const progress = [
    promoting && "joining",
    told(applied, () => `${Math.floor((100 * applied) / Math.max(committed, applied, 1))} % of the log applied`),
    missing && `${bytes(missing)} of contents missing`,
  ];
  return [role, progress.filter(Boolean).map((text) => [", ", el("span", { class: "phrase soft" }, text)])];
}

function figuresOf(member) {
  return [
    ...[member.term, member.commit_index, member.last_applied, member.lag].map((value) => told(value, number)),
    told(member.sync_p99, milliseconds),
    told(member.disk_free, bytes),
    told(member.state_size, (size) => [bytes(size), soft(` of ${bytes(member.state_limit)}`)]),
  ];
}

function detailsOf(member) {
  const { sessions_resident: resident, sessions_archived: archived } = member;
  const details = {
    "Client address": member.client_address && pageOf(member, member.client_address),
    // A node that is not a member has no address in the cluster.
    "Cluster address": member.address !== "-" && member.address,
    "Version": member.version,
    "Started": told(member.started, age),
    "Request p99": told(member.request_p99, milliseconds),
    "Round trip": told(member.round_trip, milliseconds),
    "Backlog": told(member.backlog, bytes),
    "Contents": told(member.contents_size, () => contentsOf(member)),
    "Session logs": archived && `${bytes(resident)} resident, ${bytes(archived)} archived`,
  };
  return el("dl", {}, Object.entries(details).filter(([, value]) => value).map(([name, value]) =>
    el("div", {}, el("dt", {}, name), el("dd", { "data-label": name }, value))));
}

function contentsOf({ contents_size: size, contents_missing: missing, contents_garbage: garbage }) {
  const texts = [bytes(size), missing && `${bytes(missing)} missing`, garbage && `${bytes(garbage)} garbage`];
  return texts.filter(Boolean).join(", ");
}

/** One line, or nothing if the member is too old to report backups. */
function lastBackup({ backups }) {
  if (!backups) return null;
  const { last, interval, overdue, running } = backups;
  const summary = last
    ? ["Last backup: ", age(last.time), `, revision ${last.revision}, ${bytes(last.size)}, in `,
      el("code", {}, shown(last.location)), "."]
    : "No backup recorded.";
  return el("p", { id: "backup", class: last ? "path" : "path soft" },
    summary,
    interval ? ` Scheduled every ${period(interval)}.` : last && " No schedule.",
    overdue && [" ", el("strong", { class: "warn" }, "Overdue.")],
    running > 0 && ` ${running} running.`,
    backups.continuous && continuousBackup(backups.continuous));
}

function continuousBackup({ restorable_through: time, needs_backup: needsBackup, lagging }) {
  return [
    time ? [" Restorable through ", age(time), "."] : " Continuous backup has started.",
    needsBackup && " It is waiting for a backup.",
    lagging && [" ", el("strong", { class: "warn" }, "Lagging.")],
  ];
}

/** Unless all are shown, a row combines the events with the same message, and has the period in which they occurred. */
function events({ events }, showsAll, toggle) {
  const columns = columnsOf("Time (UTC)", "Node", "Event:message rest");
  const all = (events ?? []).map((event) => ({ ...event, first: event.time, nodes: [event.node_id] }));
  const recent = [...new Set(all.map((event) => event.message))].slice(0, RECENT_EVENTS)
    .map((message) => all.filter((event) => event.message === message))
    .map((repeats) => ({ ...repeats[0], first: repeats.at(-1).time, nodes: repeats.map((event) => event.node_id) }));
  const text = (time) => time.slice(5, 19).replace("T", " ");
  const stamp = (time) => el("time", { datetime: time, title: time }, text(time));
  const rows = (showsAll ? all : recent).map(({ time, first, nodes, level, message }) => row(columns, [
    [stamp(time), text(first) !== text(time) && el("span", { class: "portion soft" }, " first ", stamp(first))],
    [...new Set(nodes)].sort().join(", "),
    [level !== "info" && el("strong", { class: level === "warning" ? "warn" : "bad" }, `${level}: `), visible(message),
      nodes.length > 1 && soft(` ×${nodes.length}`)],
  ]));
  const none = el("p", { class: "soft" }, events ? "No events." : "Loading …");
  const more = all.length > recent.length &&
    el("button", { class: "button more", onclick: toggle }, showsAll ? "Show fewer" : `Show all ${all.length} events`);
  return el("section", {}, el("h2", {}, "Events"), rows.length > 0 ? table(columns, "events", rows) : none, more);
}
