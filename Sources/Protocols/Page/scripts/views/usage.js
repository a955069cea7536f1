// The Usage tab.

/** The largest prefixes and items of each kind. The node scans its whole state for this, so nothing polls it. */
function usage(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const note = noteElement();
  const body = el("div", {}, el("p", { class: "path soft" }, "Loading …"));
  const refresh = async () => {
    try {
      const found = await (await request(`v1/usage?prefix=${encodeURIComponent(prefix)}`, signal)).json();
      body.replaceChildren(
        el("p", { class: "path" }, el("strong", {}, bytes(found.size)), " of the whole store count toward ",
          el("code", { class: "phrase" }, "--max-state-size"), "."),
        usageOf("Session", found.sessions, (session) => to("log", { session })),
        usageOf("Key", found.keys, (prefix) => to("keys", { prefix })),
        usageOf("Heap", found.heaps, (name) => to("heap", { name })));
      showNote(note, "");
    } catch (failure) {
      if (failure.name === "AbortError") return;
      body.replaceChildren();
      showNote(note, explain(failure), failure);
    }
  };
  const levels = (prefix.match(/[^/:]*[/:]|[^/:]+/g) ?? []).map((part, place, parts) =>
    link(to("usage", { prefix: parts.slice(0, place + 1).join("") }), shown(part)));
  const heading = el("div", { class: "heading" },
    trail(link(to("usage"), "All data"), ...levels), el("button", { class: "button", onclick: refresh }, "Refresh"));
  return { tab: "usage", elements: [heading, note, body], list: { refresh } };
}

function usageOf(kind, { count, size: total, prefixes, largest }, addressOf) {
  const amount = (size) => [bytes(size), el("meter", { value: size, max: total, "aria-label": "Share" })];
  const ranking = (titles, rows) => {
    const columns = columnsOf(...titles, "Size:number", "Share");
    return rows.length > 0 && table(columns, null, rows.map((cells) => row(columns, cells)));
  };
  const show = kind === "Session" ? shownName : shown;
  const plural = `${kind.toLowerCase()}s`;
  return el("section", { "aria-label": `${kind}s` },
    el("h2", {}, `${kind}s `, soft(count > 0 ? `${number(count)} · ${bytes(total)}` : "none")),
    el("div", { class: "usage" },
      ranking(["Largest prefixes:text rest", `${kind}s:number`], prefixes.map(({ prefix, count, size }) =>
        [link(to("usage", { prefix }), show(prefix)), number(count), ...amount(size)])),
      ranking([`Largest ${plural}:text rest`], largest.map(({ name, size }) =>
        [link(addressOf(name), show(name)), ...amount(size)]))));
}
