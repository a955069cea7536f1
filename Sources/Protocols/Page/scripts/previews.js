// @ts-check
// The line that identifies a session log in a list, read with few requests and bytes.

/** @typedef {Record<string, any>} Fields A JSON object, such as an entry, a state or the summary of a log. */

/** The members of a Claude summary that can serve as a title, best first. */
const SUMMARY_TITLES = ["custom_title", "customTitle", "ai_title", "aiTitle", "first_prompt", "firstPrompt"];

/** The title in a log's state, as the adapters list it.
    @type {(state?: Fields) => string | undefined} */
function titleOf(state) {
  const summaries = [state?.summary, state?.summary_ts].filter(isText).map((text) => dataOf({ data_text: text }));
  const titles = summaries.flatMap((summary) => SUMMARY_TITLES.map((name) => summary?.[name]));
  return [state?.title, ...titles].find((title) => isText(title) && title.trim())?.trim();
}

/** The start of the first text that the user wrote.
    @type {(messages: any[]) => string | undefined} */
function firstQuestion(messages) {
  for (const data of messages) {
    const { role, parts } = messageOf(data);
    const text = role === "user" && !data.isMeta && parts.find((part) => !part.title && part.text.trim())?.text;
    if (text) return glimpse(text.trim());
  }
}

/** The title of a log, else its first question, else its latest entry. `questions` caches what appends cannot change.
    @type {(summary: Fields, questions: Map<string, string>, signal: AbortSignal) => Promise<HTMLElement>} */
async function sessionPreview({ name, latest, epoch, first_index: first }, questions, signal) {
  const title = titleOf((await summaryOf(name, signal, "&state=true"))?.state);
  if (title) return el("bdi", {}, glimpse(title));
  if (!latest) return soft("No entries");
  const id = `${epoch} ${first} ${name}`;
  if (!latest.output_heap && !questions.get(id)) questions.set(id, await readFirstQuestion(name, signal));
  if (questions.get(id)) return el("bdi", {}, questions.get(id));
  const { entries: [entry], isCut } = await firstEntries(name, "order=desc&limit=1", signal);
  return entry ? previewOf({ ...brief(entry), ...(isCut && { moreLines: 0 }) }) : soft("No entries");
}

/** A second request continues after a long system prompt, or after many entries that are not messages.
    @type {(session: string, signal: AbortSignal) => Promise<string | undefined>} */
async function readFirstQuestion(session, signal) {
  let after = "";
  for (const limit of [4, 20]) {
    const { entries, next } = await firstEntries(session, `limit=${limit}${after}`, signal);
    const question = firstQuestion(entries.map(dataOf));
    if (question || next === null || entries.length === 0) return question;
    after = `&start_after=${entries.at(-1).index}`;
  }
}

/** The first SHOWN_BYTES of a page of entries. If it `isCut`, the last entry may be incomplete, and `next` absent.
    @type {(session: string, query: string, signal: AbortSignal) =>
      Promise<{ entries: Fields[], next?: number | null, isCut: boolean }>} */
async function firstEntries(session, query, signal) {
  const path = pathOf("sessions", session, `/entries?fields=index,code,data&${query}`);
  const data = await beginningOf(await read(path, signal));
  const isCut = data.length === SHOWN_BYTES;
  const text = new TextDecoder().decode(data, { stream: true });
  const { entries, next } = parseExactly(isCut ? closedJSON(text) : text);
  return { entries: entries.filter((entry) => "code" in entry || isMessage(entry)), next, isCut };
}

/** Makes the start of a JSON text valid: it closes an unfinished string value and the open brackets, and drops any
    other unfinished member.
    @type {(start: string) => string} */
function closedJSON(start) {
  let closers = "";
  let previous = "";
  let end = 0;
  let quote = "";
  for (const { 0: piece, 1: closing, index } of start.matchAll(/"(?:[^"\\]|\\u.{4}|\\[^u])*("?)|[[\]{},:]/g)) {
    if (piece === "[" || piece === "{") closers = (piece === "[" ? "]" : "}") + closers;
    if (piece === "]" || piece === "}") closers = closers.slice(1);
    const isName = piece[0] === '"' && closers[0] === "}" && previous !== ":";
    if (!isName && piece !== ":") {
      end = piece === "," ? index : index + piece.length;
      quote = closing === "" ? '"' : "";
    }
    previous = piece;
  }
  return start.slice(0, end) + quote + closers;
}
