// The Cluster tab.

function cluster() {
  const [above, below] = [el("div", {}, el("div", {})), el("div", {}, el("div", {}))];
  const charts = new Charts();
  const clients = busiestClients();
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
    for (const part of [charts, clients]) {
      part.element.hidden = !report;
      if (report && reach !== "nothing") part.refresh();
    }
  };
  tick();
  return { tab: "cluster", elements: [above, charts.element, clients.element, below], tick };
}

function members(report, expanded, toggle) {
  const { members } = report;
  const columns = columnsOf(
    "Node", "Health:health", "Role:role", "Term:number", "Commit index:number", "Applied index:number", "Lag:number",
    "Fsync p99:number", "Disk free:number", "State size:number");
  const committed = Math.max(...members.map((member) => member.commit_index ?? 0));
  const rows = members.map((member) => {
    const isExpanded = expanded.has(member.node_id);
    const button = el("button", {
      class: "unfold", "aria-expanded": String(isExpanded), onclick: () => toggle(member.node_id, button),
    }, el("strong", {}, shown(member.node_id)));
    const body = row(columns, [button, healthOf(member, report), roleOf(member, committed), ...figuresOf(member)]);
    body.append(el("tr", { role: "row", hidden: !isExpanded && "" },
      el("td", { role: "cell", colspan: columns.length }, detailsOf(member))));
    return body;
  });
  return el("div", { class: "wide" }, table(columns, "members", rows));
}

function healthOf({ node_id: name, role, promoting, silent_for: silence }, { troubles, leader_id: leader }) {
  const state = (style, text) => el("span", { class: style }, text);
  if (reach === "nothing") return state("soft", "unknown");
  if (role === "silent") {
    return state("bad", `✕ unreachable${silence === null ? ", never seen" : ` for ${duration(silence)}`}`);
  }
  if (role === "removed") return "";
  if (role === "starting" || promoting) return state("warn", "▲ not ready");
  if (leader === null) return state("bad", "▲ no leader");
  const worst = troubles.find(({ members }) => members?.includes(name));
  return worst ? state(worst.status === "critical" ? "bad" : "warn", `▲ ${worst.status}`) : state("good", "✓ healthy");
}

/** `committed` is the cluster's commit index. */
function roleOf(member, committed) {
  const { role, votes, promoting, last_applied: applied, contents_missing: missing } = member;
  if (role === "silent") return votes ? "voter" : "learner";
  // A deposed leader may not know it yet.
  if (role === "leader" && member.node_id === report.leader_id) return el("strong", { class: "leader" }, role);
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

function lastBackup({ backups }) {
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
