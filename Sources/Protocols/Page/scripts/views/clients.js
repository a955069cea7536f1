// The busiest clients, on the Cluster tab.

const VISIBLE_CLIENTS = 5;

/** Returns the section's `element`, and `refresh`, which reads it again when that is due. */
function busiestClients() {
  const note = noteElement();
  const body = el("div", {}, el("div", {}));
  let traffic = null;
  let showsAll = false;
  let nextRead = 0;
  const draw = () => update(body.firstChild, el("div", {}, traffic && clientList(traffic, showsAll, toggle)));
  const toggle = () => {
    showsAll = !showsAll;
    draw();
  };
  const refresh = async () => {
    if (monotonicSeconds() < nextRead) return;
    nextRead = Infinity;
    try {
      traffic = await (await request("v1/cluster/clients", AbortSignal.timeout(15000))).json();
      showNote(note, "");
    } catch (failure) {
      traffic = null;
      showNote(note, explain(failure), failure);
    }
    draw();
    nextRead = monotonicSeconds() + SECONDS_BETWEEN_CLIENT_READS;
  };
  const heading = el("h2", {}, "Busiest clients ", soft("last minute, all members"));
  return { element: el("section", { id: "clients" }, heading, note, body), refresh };
}

function clientList({ window: seconds, members, clients }, showsAll, toggle) {
  const columns = columnsOf(
    "Client", "Requests:number", "Per second:number", "Errors:number", "Total time:number", "Routes:rest");
  const rows = clients.slice(0, showsAll ? Infinity : VISIBLE_CLIENTS).map((client) => row(columns, [
    clientName(client),
    number(client.requests),
    rate(client.requests / seconds),
    client.errors > 0 ? el("strong", { class: "warn" }, number(client.errors)) : "0",
    client.seconds < 1 ? milliseconds(client.seconds) : `${rate(client.seconds)} s`,
    Object.entries(client.routes).sort((one, other) => other[1] - one[1])
      .map(([route, count]) => `${route} ${number(count)}`).join(", "),
  ]));
  const missing = members.filter(({ responded }) => !responded).map(({ node_id: name }) => visible(name));
  const more = clients.length > VISIBLE_CLIENTS &&
    el("button", { class: "button more", onclick: toggle }, showsAll ? "Show fewer" : `Show all ${clients.length} rows`);
  return [
    rows.length > 0 ? table(columns, "clients", rows) : el("p", { class: "soft" }, "No requests."),
    el("p", { class: "path soft", hidden: missing.length === 0 && "" }, `No data from ${missing.join(", ")}.`),
    more,
  ];
}

function clientName({ token: name, address }) {
  if (name !== null) return el("strong", {}, shown(name));
  return address === null ? soft("all others") : [shown(address), soft(" no token")];
}
