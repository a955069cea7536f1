// @ts-check
// The percent-encoded IDs that the SDK adapters put into names. Links and requests always use the stored name.

/** An ID as the adapters store it. LangGraph's leaves the characters `kept` as they are.
    @type {(id: string, kept?: string) => string} */
function encodeID(id, kept = "") {
  const escape = (byte) => `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  return id.replace(/[^\w.~-]/gu, (each) => (kept.includes(each) ? each : Array.from(utf8(each), escape).join("")));
}

/** Decodes the segments that an adapter could have written. Others, such as `100%` or `up 5%25`, stay as they are.
    @type {(name: string, kept?: string) => string} */
function decodeName(name, kept = "") {
  return name.replace(/[^/]+/g, (segment) => {
    try {
      const id = decodeURIComponent(segment);
      return encodeID(id, kept) === segment ? id : segment;
    } catch {
      return segment;
    }
  });
}

/** A decoded name, with the stored one as its tooltip.
    @type {(name: string) => HTMLElement} */
function shownName(name) {
  const plain = decodeName(name);
  return el("bdi", { title: plain !== name && visible(name) }, visible(plain));
}

/** The stored form of a typed session prefix: itself if a log has it, else the first encoding that a log has. A typed
    slash may separate two IDs, or be part of the last one.
    @type {(typed: string, signal: AbortSignal) => Promise<string>} */
async function storedPrefix(typed, signal) {
  // The folders may be in their stored form already, since the field shows that after a click.
  const ids = typed.split("/").map((id, place, ids) => (place < ids.length - 1 ? decodeName(id) : id));
  const encodings = ids.slice(0, MOST_PREFIX_PROBES).map((_, place) =>
    [...ids.slice(0, place), ids.slice(place).join("/")].map((id) => encodeID(id)).join("/"));
  const candidates = new Set([typed, ...encodings.reverse()]);
  if (candidates.size === 1) return typed;
  for (const prefix of candidates) {
    // The listing that follows reports any failure.
    const page = await readJSON(`v1/sessions?limit=1&prefix=${encodeURIComponent(prefix)}`, signal).catch(() => null);
    if (page?.sessions.length > 0) return prefix;
  }
  return typed;
}
