// The list of session logs.

/** By name, one level of the tree that the slashes make. By last change, all sessions below that level. */
function sessions(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const order = parameters.get("order") === "changed" ? "changed" : "name";
  const path = `v1/sessions?detail=true&order=${order}&prefix=${encodeURIComponent(prefix)}`;
  const base = folderOf(prefix);
  const preview = previewCells(signal);
  const flat = pagesOf(path, (answer) => answer.sessions, signal);
  const list = new List({
    columns: columnsOf(
      "Session:title", "Latest entry:preview", "Entries:number", "Size:number", "Latest heap:optional", "Changed",
      "Expires", "Forked from:title short"),
    pages: order === "name" ? filledPages((query) => sessionLevel(path + query, base, signal)) : flat,
    item: (item) => (item.folder ? sessionFolderRow(item.folder, base) : sessionRow(item, base, preview)),
    empty: "No matching sessions.",
  });
  const sorted = (title, value) => choice(title, value === order, to("sessions", { prefix, order: value }));
  const orders = el("p", { class: "bar" }, soft("Sort by"), sorted("Name", "name"), sorted("Last change", "changed"));
  const scope = `sessions=${encodeURIComponent(prefix)}`;
  const steps = trail(link(to("sessions"), "All sessions"), ...folderLinks("sessions", base));
  const elements = [el("div", { class: "heading" }, steps, orders), ...list.elements];
  // No event reports that a TTL runs down or was renewed, or a bound writer's appends.
  const tick = slowly(() => list.items.some((item) => item.ttl || item.writer) && list.refresh());
  return { tab: "sessions", search: "Session prefix", elements, list, scope, tick };
}

/** The API lists sessions without a delimiter. This collapses each subfolder of `base` into one `{ folder }`, and
    continues after the last of them. */
async function sessionLevel(path, base, signal) {
  const subfolderOf = (name) => name.slice(0, name.indexOf("/", base.length) + 1);
  const { sessions, next } = await readJSON(path, signal);
  const items = [];
  for (const summary of sessions) {
    const folder = subfolderOf(summary.name);
    if (!folder) items.push(summary);
    else if (folder !== items.at(-1)?.folder) items.push({ folder });
  }
  if (next === null) return { items, after: null };
  return { items, after: subfolderOf(next) ? afterAll(subfolderOf(next)) : encodeURIComponent(next) };
}

function sessionFolderRow(folder, base) {
  const href = to("sessions", { prefix: folder });
  const title = el("a", { class: "folder", href }, shown(folder.slice(base.length)));
  return { id: folder, cells: [title, ...Array(7).fill(null)] };
}

function sessionRow(summary, base, preview) {
  const { name: session, first_index: first, next_index: next, latest, forked_from: origin } = summary;
  const changed = summary.changed_at ?? latest?.timestamp;
  const relative = (name) => shown((name.startsWith(base) && name.slice(base.length)) || name);
  return {
    id: session,
    cells: [
      link(to("log", { session }), relative(session)),
      latest && preview(summary),
      number(next - first),
      bytes(summary.size),
      latest?.output_heap ? heapLink(latest.output_heap) : null,
      changed && age(changed),
      typeof summary.expires_in === "number" && `in ${duration(summary.expires_in)}`,
      origin && link(to("forks", { session }), relative(origin.session), " ",
        el("span", { class: "phrase" }, `after #${origin.through}`)),
    ],
  };
}

/** Returns a function that gives the preview cell of a session. Its latest entry is read when the row is in view. */
function previewCells(signal) {
  const whenVisible = lazyLoader(signal);
  const known = new Map();
  return ({ name, revision }) => {
    const cell = el("span", {}, known.has(name) ? previewOf(known.get(name).entry) : soft("…"));
    const load = async () => {
      try {
        known.set(name, { revision, entry: await latestEntry(name, signal) });
        cell.replaceChildren(previewOf(known.get(name).entry));
      } catch (failure) {
        cell.replaceChildren(soft(explain(failure)));
      }
    };
    if (known.get(name)?.revision !== revision) whenVisible(cell, load);
    return cell;
  };
}

/** The `brief` of a session's latest entry. At most SHOWN_BYTES of it are read. */
async function latestEntry(session, signal) {
  const path = pathOf("sessions", session, "/entries?order=desc&limit=1&fields=code,data");
  const data = await beginningOf(await read(path, signal));
  const text = new TextDecoder().decode(data);
  if (data.length < SHOWN_BYTES) return brief(parseExactly(text).entries[0] ?? { code: "" });
  const start = text.match(/^\{"entries":\[\{"code":"((?:[^"\\]|\\u....|\\[^u]){1,400})/)?.[1];
  if (start === undefined) return { speaker: "message", line: "too large to preview" };
  return { line: brief({ code: JSON.parse(`"${start}"`) }).line };
}

/** Null if there is no such session. The first name that begins with a name is that name itself. */
async function summaryOf(session, signal, more = "") {
  const path = `v1/sessions?detail=true&limit=1&prefix=${encodeURIComponent(session)}${more}`;
  const readExactly = async (path) => parseExactly(await (await read(path, signal)).text());
  try {
    const [summary] = (await readExactly(path)).sessions;
    return summary?.name === session ? summary : null;
  } catch (failure) {
    if (!isForbidden(failure)) throw failure;
  }
  // A token for a single session may not list.
  try {
    return { ...(await readExactly(pathOf("sessions", session))), name: session };
  } catch (failure) {
    if (failure.status === 404) return null;
    throw failure;
  }
}

/** Links to a session's folders, and its last path segment. */
function sessionSteps(session) {
  const base = folderOf(session.slice(0, -1));
  const folders = [link(to("sessions"), "All sessions"), ...folderLinks("sessions", base)];
  return { folders, title: shown(session.slice(base.length)) };
}
