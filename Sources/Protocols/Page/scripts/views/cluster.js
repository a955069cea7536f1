// The Cluster tab.

const RECENT_EVENTS = 5;

function cluster() {
  const place = el("div", {}, el("div", {}));
  const limited = () => el("p", { class: "note neutral" },
    "Cluster health requires a token created with ", el("code", {}, "--read metrics"),
    ". The other tabs show the data that you may read.");
  let showsAll = false;
  const toggle = () => {
    showsAll = !showsAll;
    tick();
  };
  const content = () =>
    report ? [members(report), lastBackup(report), charts(), events(report, showsAll, toggle)] : limited();
  const tick = () => (report || isLimited) && update(place.firstChild, el("div", {}, content()));
  tick();
  return { tab: "cluster", elements: [place], tick };
}

function members({ members }) {
  const columns = columnsOf(
    "Node", "Addresses:addresses", "Role", "Last contact", "Lag:number", "Fsync p99:number", "Request p99:number",
    "Disk free:number", "State:number phrases", "Contents:number phrases", "Version", "Up since", "Round trip:number",
    "Backlog:number");
  const rows = members.map((member) => row(columns, memberCells(member)));
  return el("div", { class: "wide" }, table(columns, "members", rows));
}

function memberCells(member) {
  const title = el("strong", {}, member.client_address ? pageOf(member) : member.node_id);
  const isSilent = member.role === "silent";
  const heard = member.silent_for === null ? "never heard" : duration(member.silent_for);
  const address = (kind, text) => text && el("span", { class: "address" }, text, soft(` ${kind}`));
  return [
    title,
    [address("client", member.client_address), address("cluster", member.address)],
    isSilent ? el("strong", { class: "bad" }, "unreachable") : member.role,
    isSilent ? el("span", { class: "bad" }, heard) : soft("–"),
    told(member.lag, number),
    told(member.sync_p99, milliseconds),
    told(member.request_p99, milliseconds),
    told(member.disk_free, bytes),
    told(member.state_size, () => stateOf(member)),
    told(member.contents_size ?? null, () => contentsOf(member)),
    told(member.version, String),
    told(member.started, (time) => age(time)),
    told(member.round_trip ?? null, milliseconds),
    told(member.backlog ?? null, bytes),
  ];
}

/** Shows the two parts of the conversations once some are archived. */
function stateOf({ state_size: size, state_limit: limit, sessions_resident: resident, sessions_archived: archived }) {
  const total = phrases([bytes(size), `of ${bytes(limit)}`], " ");
  if (!archived) return total;
  const part = (kind, count) => el("span", { class: "portion" }, bytes(count), soft(` ${kind}`));
  return [total, part("resident", resident), part("archived", archived)];
}

function contentsOf({ contents_size: size, contents_missing: missing, contents_garbage: garbage }) {
  const texts = [bytes(size), missing && `${bytes(missing)} missing`, garbage && `${bytes(garbage)} garbage`];
  return phrases(texts.filter(Boolean), ", ");
}

/** In a cell of the class `phrases`, a line breaks only between these texts. */
function phrases(texts, separator) {
  return el("span", {}, texts.map((text, place) => [place > 0 && separator, el("span", { class: "phrase" }, text)]));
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

/** Unless all are shown, a row stands for all events with its message, and has the time of the newest. */
function events({ events }, showsAll, toggle) {
  const columns = columnsOf("Time (UTC)", "Node", "Event:message rest");
  const all = (events ?? []).map((event) => ({ ...event, nodes: [event.node_id] }));
  const recent = [...new Set(all.map((event) => event.message))].slice(0, RECENT_EVENTS)
    .map((message) => all.filter((event) => event.message === message))
    .map((repeats) => ({ ...repeats[0], nodes: repeats.map((event) => event.node_id) }));
  const rows = (showsAll ? all : recent).map(({ time, nodes, level, message }) => row(columns, [
    el("time", { datetime: time, title: time }, time.slice(5, 19).replace("T", " ")),
    [...new Set(nodes)].sort().join(", "),
    [level !== "info" && el("strong", { class: level === "warning" ? "warn" : "bad" }, `${level}: `), visible(message),
      nodes.length > 1 && soft(` ×${nodes.length}`)],
  ]));
  const none = el("p", { class: "soft" }, events ? "No events." : "Loading …");
  const more = all.length > recent.length &&
    el("button", { class: "button more", onclick: toggle }, showsAll ? "Show fewer" : `Show all ${all.length} events`);
  return el("section", {}, el("h2", {}, "Events"), rows.length > 0 ? table(columns, "events", rows) : none, more);
}
