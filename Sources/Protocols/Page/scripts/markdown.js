// @ts-check
// The Markdown that is hard to read as plain text: code, tables, headings, bold and embedded images. Stored text only
// becomes text nodes. HTML, links and remote images stay as they were written.

/** @typedef {{ element: HTMLElement, end: number }} Block `end` is the index of the line after it. */

const CODE_SPAN = /(?<![`\\])(?<ticks>`{1,3})(?!`)(?<code>.{1,500}?)(?<!`)\k<ticks>(?!`)/;
/** It does not match powers, globs or `**kwargs`. */
const BOLD_SPAN = /(?<![\w*/\\)])\*\*(?![\s/.])(?<bold>[^*\n]{1,500})(?<![\s/(])\*\*(?![\w*])/;
const SPAN = new RegExp(`${CODE_SPAN.source}|${BOLD_SPAN.source}`, "g");
const CELL_TOKEN = new RegExp(`${CODE_SPAN.source}|\\\\.|.`, "g");

/** The text of a message. Of a very long one it shows the start.
    @type {(stored: string) => HTMLElement} */
function markdown(stored) {
  const images = [];
  const text = stored.replace(/(?<=\]\(data:image\/\w{3,4};base64,)[\w+/=-]+/g, (data) => {
    const url = images.length < SHOWN_PARTS && imageURL(data);
    if (url) images.push(imageView(url));
    return url ? "…" : data;
  });
  const isWhole = text.length <= FORMATTED_CHARACTERS;
  const lines = readable(isWhole ? text : `${cut(text, SHOWN_CHARACTERS)}…`).split("\n");
  return el("div", { class: "markdown" }, markdownBlocks(lines), images, !isWhole && fullText(stored));
}

/** @type {(lines: string[]) => HTMLElement[]} */
function markdownBlocks(lines) {
  const blocks = [];
  const plain = [];
  const endParagraph = () => {
    const text = plain.splice(0).join("\n").replace(/^\n+/, "").trimEnd();
    if (text) blocks.push(el("p", { class: "prose" }, markdownSpans(text)));
  };
  for (let place = 0; place < lines.length;) {
    const block = fenceAt(lines, place) ?? tableAt(lines, place) ?? headingAt(lines, place);
    if (block) {
      endParagraph();
      blocks.push(block.element);
    } else {
      plain.push(lines[place]);
    }
    place = block?.end ?? place + 1;
  }
  endParagraph();
  return blocks;
}

/** A fence that is not closed, as in a stopped reply, runs to the end.
    @type {(lines: string[], start: number) => Block | null} */
function fenceAt(lines, start) {
  const [, indent, fence] = lines[start].match(/^(\s*)(`{3,}(?=[^`]*$)|~{3,})/) ?? [];
  if (!fence) return null;
  const closer = new RegExp(`^\\s{0,${indent.length + 3}}${fence[0]}{${fence.length},}\\s*$`);
  let end = start + 1;
  while (end < lines.length && !closer.test(lines[end])) end += 1;
  const body = lines.slice(start + 1, end).map((line) => (line.startsWith(indent) ? line.slice(indent.length) : line));
  return { element: el("pre", { tabindex: "0" }, body.join("\n")), end: end + 1 };
}

/** A row with more cells than the header keeps them all.
    @type {(lines: string[], start: number) => Block | null} */
function tableAt(lines, start) {
  if (!lines[start].includes("|") || !lines[start + 1]?.includes("|")) return null;
  const rules = tableCells(lines[start + 1]);
  if (rules.length === 0 || !rules.every((rule) => /^:?-+:?$/.test(rule))) return null;
  let end = start + 2;
  while (lines[end]?.includes("|")) end += 1;
  const rowOf = (line, tag) => el("tr", {}, tableCells(line).map((cell, place) =>
    el(tag, { class: /^-+:$/.test(rules[place]) && "number", dir: "auto" }, markdownSpans(cell))));
  const element = el("div", { class: "wide", tabindex: "0" }, el("table", {},
    el("thead", {}, rowOf(lines[start], "th")),
    el("tbody", {}, lines.slice(start + 2, end).map((line) => rowOf(line, "td")))));
  return { element, end };
}

/** Unlike in GitHub's Markdown, a pipe in code does not end a cell: models rarely escape it.
    @type {(line: string) => string[]} */
function tableCells(line) {
  const cells = [""];
  for (const [piece] of line.trim().replace(/^\|/, "").matchAll(CELL_TOKEN)) {
    if (piece === "|") cells.push("");
    else cells[cells.length - 1] += piece.replaceAll("\\|", "|");
  }
  if (cells.at(-1) === "") cells.pop();
  return cells.map((cell) => cell.trim());
}

/** A single `#` stays text, since it may begin a comment in pasted code.
    @type {(lines: string[], start: number) => Block | null} */
function headingAt(lines, start) {
  const text = lines[start].match(/^#{2,6} (.+)/)?.[1];
  return text ? { element: el("p", { class: "prose" }, el("strong", {}, markdownSpans(text))), end: start + 1 } : null;
}

/** @type {(text: string) => (string | HTMLElement)[]} */
function markdownSpans(text) {
  const nodes = [];
  let end = 0;
  for (const { 0: whole, index, groups: { code, bold } } of text.matchAll(SPAN)) {
    nodes.push(text.slice(end, index), code ? el("code", {}, code) : el("strong", {}, markdownSpans(bold)));
    end = index + whole.length;
  }
  return [...nodes, text.slice(end)];
}
