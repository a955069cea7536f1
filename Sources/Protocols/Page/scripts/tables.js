// Tables and their paging.

/** An item of a table: a tbody with its cells, and with what unfolds below them. Safari forgets what a table is when
    its display changes, as it does on phones, so the roles are said again. */
function row(columns, cells, unfold) {
  const body = el("tbody", { role: "rowgroup" });
  if (unfold) cells = [unfolder(body, cells, unfold), ...cells.slice(1)];
  body.append(el("tr", { role: "row" }, cells.map((cell, place) =>
    el("td", { role: "cell", "data-label": columns[place].name, class: columns[place].kind }, cell))));
  return body;
}

/** A button that shows and hides what `unfold` gives, which it asks for when it is to be shown. */
function unfolder(body, cells, unfold) {
  const toggle = async () => {
    const isOpen = body.rows.length > 1;
    button.setAttribute("aria-expanded", !isOpen);
    if (isOpen) return body.rows[1].remove();
    const place = el("td", { role: "cell", colspan: cells.length }, "…");
    body.append(el("tr", { role: "row" }, place));
    try {
      place.replaceChildren(...(await unfold()).filter(Boolean));
    } catch (failure) {
      place.replaceChildren(explain(failure));
    }
  };
  const button = el("button", { class: "unfold", "aria-expanded": "false", onclick: toggle }, cells[0]);
  return button;
}

function table(columns, kind, ...bodies) {
  const heads = columns.map((column) =>
    el("th", { role: "columnheader", scope: "col", class: column.kind }, column.name));
  const head = el("thead", { role: "rowgroup" }, el("tr", { role: "row" }, heads));
  return el("table", { role: "table", class: kind }, head, bodies);
}

/** Hides the columns that have no text in any row, also as rows and cells arrive later.
    @type {(table: HTMLTableElement) => void} */
function hideEmptyColumns(table) {
  new MutationObserver(() => {
    const rows = [...table.tBodies].map((body) => body.rows[0]);
    for (const head of table.tHead.rows[0].cells) {
      const cells = rows.map((row) => row.cells[head.cellIndex]);
      const isEmpty = cells.every((cell) => cell.textContent === "");
      for (const cell of [head, ...cells]) cell.toggleAttribute("hidden", isEmpty);
    }
  }).observe(table, { childList: true, subtree: true });
}

/** The columns of a table: `Name`, or `Name:classes`. */
const columnsOf = (...texts) => texts.map((text) => ({ name: text.split(":")[0], kind: text.split(":")[1] }));

const staleness = () =>
  reach === "itself" ? `No leader. This data was read from ${nodeName} and may be stale.` : "";

const noteElement = () => el("p", { class: "note", role: "status", hidden: "" });

/** Hides the note if `text` is empty. A missing permission is not styled as a warning. */
function showNote(note, text, failure = null) {
  note.hidden = !text;
  note.classList.toggle("neutral", isForbidden(failure));
  if (note.textContent !== text) note.textContent = text;
}

/** A table that is read page by page, and again when something in it has changed. */
class List {
  /** - `pages(count)`: an async generator of `{ items, isLast, note }`, of which the first has `count` items if there
        are as many.
      - `item(item)`: the `{ id, cells, unfold, stamp }` of an item. Its row is replaced when the `stamp` changes, which
        by default is the whole item.
      - `empty`: what to say when there is none. */
  constructor({ columns, kind = null, pages, item, empty, size = ROWS }) {
    Object.assign(this, { columns, pages, item, empty, size, rows: new Map() });
    this.items = [];
    this.turn = 0;
    this.table = table(columns, kind);
    this.table.hidden = true;
    hideEmptyColumns(this.table);
    this.note = noteElement();
    this.state = el("p", { class: "path soft" }, "Loading …");
    this.button = el("button", { class: "button more", hidden: "", onclick: () => this.more() }, "Show more");
    this.elements = [this.note, this.table, this.state, this.button];
  }

  /** Reads as many items again as are shown, including those that `more` is reading. */
  async refresh() {
    await this.extending;
    return this.attempt(async () => {
      const source = this.pages(Math.min(Math.max(this.items.length, this.size), MOST_ROWS));
      let { items, isLast, note } = (await source.next()).value;
      while (!isLast && items.length < this.items.length) {
        const page = (await source.next()).value;
        items = [...items, ...page.items];
        isLast = page.isLast;
      }
      return { items, isLast, source, note };
    });
  }

  more() {
    this.extending = this.attempt(async () => {
      const { items, isLast } = (await this.source.next()).value;
      return { items: [...this.items, ...items], isLast, source: this.source };
    });
  }

  /** Shows what `action` reads, unless another one was begun meanwhile. */
  async attempt(action) {
    const turn = (this.turn += 1);
    const stale = staleness();
    try {
      const found = await action();
      if (turn !== this.turn) return;
      this.source = found.source;
      this.failure = null;
      this.show(found.items, found.isLast);
      showNote(this.note, stale || found.note || "");
    } catch (failure) {
      if (turn !== this.turn || failure.name === "AbortError") return;
      this.failure = failure;
      this.state.textContent = "";
      showNote(this.note, explain(failure), failure);
    }
  }

  /** Rows whose items have not changed stay as they are, with what is unfolded in them. */
  show(items, isLast) {
    const rows = new Map();
    for (const item of items) {
      const { id, cells, unfold, stamp = JSON.stringify(item) } = this.item(item);
      const old = this.rows.get(id);
      const isSame = old?.stamp === stamp;
      rows.set(id, isSame ? old : { stamp, body: row(this.columns, cells, unfold) });
      if (old && !isSame) replaceRow(old.body, rows.get(id).body);
    }
    for (const [id, { body }] of this.rows) if (!rows.has(id)) body.remove();
    let before = this.table.tHead;
    for (const { body } of rows.values()) {
      if (before.nextSibling !== body) before.after(body);
      before = body;
    }
    Object.assign(this, { items, rows });
    this.button.hidden = isLast;
    this.table.hidden = items.length === 0;
    this.state.textContent = items.length > 0 ? "" : isLast ? this.empty : "No matches so far.";
  }
}

/** The new row is unfolded if the old one was, and gets its focus. */
function replaceRow(old, fresh) {
  const hadFocus = old.contains(document.activeElement);
  old.replaceWith(fresh);
  if (old.rows.length > 1) fresh.querySelector(".unfold").click();
  if (hadFocus) fresh.querySelector("a, button")?.focus({ preventScroll: true });
}

/** The pages of a list of the API, each read when it is asked for. Those after the first have at most `size` items. */
function pagesOf(path, itemsOf, signal, size = ROWS) {
  return async function* (count) {
    for (let after = ""; ; count = Math.min(count, size)) {
      const answer = await readJSON(`${path}&limit=${count}${after}`, signal);
      yield { items: itemsOf(answer), isLast: answer.next === null };
      after = `&start_after=${encodeURIComponent(answer.next)}`;
    }
  };
}

/** The pages of items that have all been read. */
function* slicedPages(items, count, note = "") {
  for (let start = 0; ; start += count, count = ROWS) {
    yield { items: items.slice(start, start + count), isLast: start + count >= items.length, note };
  }
}

/** The pages of a list whose responses may be short or empty.
    - `readPart(query, limit)`: takes `&limit=…&start_after=…`, and returns `{ items, after }`. `after` is the
      percent-encoded cursor, or null at the end. */
function filledPages(readPart) {
  return async function* (count) {
    for (let after = ""; ; count = Math.min(count, ROWS)) {
      const items = [];
      let limit = count;
      for (let requests = 0; requests < MOST_REQUESTS && after !== null && items.length < count; requests += 1) {
        const part = await readPart(`&limit=${limit}${after && `&start_after=${after}`}`, limit);
        items.push(...part.items);
        after = part.after;
        // Where a response collapses into few rows, a large limit only wastes transfer.
        limit = Math.min(count - items.length, 8 * part.items.length || count);
      }
      yield { items, isLast: after === null };
    }
  };
}
