// The Heaps tab.

const heapLink = (name) => el("a", { class: "heap", href: to("heap", { name }), title: visible(name) }, shown(name));
const tagTexts = (tags) => Object.entries(tags).map(([key, value]) => `${key}=${value}`);

/** All heaps that have contents or tags, filtered by prefix and tags. */
function heaps(parameters, signal) {
  const [tags, prefix] = [parameters.getAll("tag"), parameters.get("prefix") ?? ""];
  const query = (tags) => [["prefix", prefix], ...tags.map((tag) => ["tag", tag])];
  const chip = (tags, ...children) => el("a", { class: "chip", href: to("heaps", query(tags)) }, children);
  const path = `v1/heaps?${query(tags).map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join("&")}`;
  const list = new List({
    columns: columnsOf("Heap:title long", "Size:number", "Tags:message rest"),
    pages: filledPages((query, limit) => mergedHeaps(path + query, limit, signal)),
    item: ({ heap: name, size, tags: own }) => {
      const chips = tagTexts(own).map((tag) =>
        tags.includes(tag) ? el("span", { class: "chip" }, shown(tag)) : chip([...tags, tag], shown(tag)));
      const extent = size === undefined ? soft("no contents") : bytes(size);
      return { id: name, cells: [link(to("heap", { name }), shown(name)), extent, chips] };
    },
    empty: "No matching heaps.",
  });
  const chosen = tags.map((tag, place) => {
    const without = chip(tags.filter((other) => other !== tag), shown(tag), " ✕");
    without.setAttribute("aria-label", `Remove filter ${tag}`);
    return [place === 0 ? "Filtered by " : "and ", without];
  });
  const hint = "To filter by tag, select one, or type key=value and press Enter.";
  const submit = (text) => {
    if (text.includes("=")) location.hash = to("heaps", query([...tags, text]));
  };
  const elements = [el("p", { class: "path" }, tags.length > 0 ? chosen : soft(hint)), ...list.elements];
  const scope = `heaps=${encodeURIComponent(prefix)}`;
  return { tab: "heaps", search: "Heap prefix", submit, elements, list, scope };
}

/** The API lists heaps with tags and heaps with contents separately. This reads both from the same cursor, and keeps
    the names up to the first place where either response stops: beyond it, a heap could be missing. */
async function mergedHeaps(path, limit, signal) {
  const parts = await Promise.all([path, `${path}&contents=true`].map((path) => readJSON(path, signal)));
  const [end] = parts.map((part) => part.next).filter((next) => next !== null).sort(compareNames);
  // A heap in both responses keeps the second one's item, which has its size.
  const byName = new Map(parts.flatMap((part) => part.results).map((item) => [item.heap, item]));
  const names = [...byName.keys()].filter((name) => !end || compareNames(name, end) <= 0).sort(compareNames);
  const last = names.length > limit ? names[limit - 1] : end;
  const items = names.slice(0, limit).map((name) => byName.get(name));
  return { items, after: last ? encodeURIComponent(last) : null };
}

/** One heap: its metadata, its tags and the start of its contents. */
function heap(parameters, signal) {
  const name = parameters.get("name") ?? "";
  const note = noteElement();
  const place = el("div", {}, el("p", { class: "path soft" }, "Loading …"));
  let turns = 0;
  let stamp = null;
  const refresh = async () => {
    const turn = (turns += 1);
    try {
      const [{ tags }, contents] =
        await Promise.all([readJSON(pathOf("heaps", name, "/tags"), signal), heapContents(name, signal)]);
      if (turn !== turns) return;
      showNote(note, staleness());
      const fresh = JSON.stringify([tags, contents && contents.etag]);
      if (fresh !== stamp) place.replaceChildren(heapView(name, tagTexts(tags), contents, signal));
      stamp = fresh;
    } catch (failure) {
      if (turn !== turns || failure.name === "AbortError") return;
      showNote(note, explain(failure), failure);
      if (stamp === null) place.replaceChildren();
    }
  };
  const steps = trail(link(to("heaps"), "All heaps"), el("strong", {}, shown(name)));
  const scope = `heaps=${encodeURIComponent(name)}`;
  return { tab: "heaps", elements: [steps, note, place], list: { refresh }, scope };
}

/** The first SHOWN_BYTES of a heap and its metadata; null if it has no contents. */
async function heapContents(name, signal) {
  const path = pathOf("heaps", name);
  const response = await read(path, signal, { headers: { Range: `bytes=0-${SHOWN_BYTES - 1}` } }).catch((failure) => {
    if (failure.status === 404) return null;
    // An empty heap satisfies no range.
    if (failure.status === 416) return read(path, signal);
    throw failure;
  });
  if (!response) return null;
  const header = (name) => response.headers.get(name);
  const digest = header("Repr-Digest")?.match(/sha-256=:(.*?):/)?.[1];
  return {
    data: await beginningOf(response),
    size: Number(header("Content-Range")?.split("/")[1] ?? header("Content-Length")),
    type: header("Content-Type"),
    etag: header("ETag"),
    digest: digest && [...atob(digest)].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join(""),
  };
}

function heapView(name, tags, contents, signal) {
  const chips = tags.length > 0 && el("p", { class: "detail" },
    tags.map((tag) => el("a", { class: "chip", href: to("heaps", { tag }) }, shown(tag))));
  if (!contents) {
    const absence = chips ? "This heap has tags but no contents." : "No heap with this name is stored in raftd.";
    return el("div", {}, chips, el("p", { class: "path soft" }, absence));
  }
  const { data, size, type, etag, digest } = contents;
  const facts = [
    `${number(size)} ${size === 1 ? "byte" : "bytes"}`,
    type && [soft("Type "), shown(type)],
    etag && [soft("Revision "), etag.replace(/\D/g, "")],
    digest && [soft("SHA-256 "), el("code", {}, digest)],
  ];
  return el("div", {},
    el("div", { class: "facts" }, facts.filter(Boolean).map((fact) => el("span", {}, fact))),
    chips,
    el("div", { class: "contents" },
      viewer(data, size, () => download("heaps", name), () => read(pathOf("heaps", name), signal))));
}
