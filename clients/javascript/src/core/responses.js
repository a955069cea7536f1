// Whether a response is raftd's own, and about what the request named.

/** @typedef {import("./wire.js").Answer} Answer */
/** @typedef {{ kind: "key" | "session" | "heap" | "lease", name: string }} Resource */
/**
 * @typedef {"bytes" | "events" | string[]} Expectation The body of a successful response: a value or a heap, an event
 *   stream, or a JSON object with these members.
 */

/** Also as proxies change it when they compress: `W/"12"`, `"12-gzip"`. */
const REVISION_TAG = /^(W\/)?"\d+(\W+[a-z]+)?"$/;

/** @param {import("./transport.js").Request} request @param {Answer} answer */
export function isExpected({ expects, about }, answer) {
  const { isFromNode, status, headers } = answer;
  // A browser hides a redirect behind status 0.
  if (!isFromNode || status < 200 || (status >= 300 && status < 400)) return false;
  if (status === 404) return about ? names(headers.get("Raftd-Absent"), about) : answer.code !== "unknown_route";
  if (status >= 400) return true;
  if (expects === "events") return Boolean(headers.get("Content-Type")?.startsWith("text/event-stream"));
  if (expects === "bytes") return REVISION_TAG.test(headers.get("ETag") ?? "");
  return expects.every((member) => answer.document?.[member] !== undefined);
}

/**
 * Whether a proxy in front of a node may have rejected the request.
 * @param {Answer} answer
 */
export function isErrorPage({ isFromNode, status, code }) {
  return !isFromNode && status >= 400 && status !== 404 && (!code || status === 401 || status === 403);
}

/** @param {string | null} header `KIND NAME`, with the name percent-encoded. @param {Resource} resource */
function names(header, { kind, name }) {
  try {
    return decodeURIComponent(header ?? "") === `${kind} ${name}`;
  } catch {
    // The bytes are not UTF-8, so no string names them.
    return false;
  }
}

/**
 * What an unexpected response says, for a message.
 * @param {Answer} answer
 */
export function describe({ status, headers, code, failure }) {
  const [absent, location] = [headers.get("Raftd-Absent"), headers.get("Location")];
  if (absent !== null) return `it is about ${absent}`;
  if (status === 0 || location) return `a redirect${location ? ` to ${location}` : ""}`;
  if (code === "unknown_route") return "HTTP status 404 for an unknown route";
  const text = String(failure.error).slice(0, 200);
  return status < 400 || text === `HTTP status ${status}` ? `HTTP status ${status}` : `HTTP status ${status}: ${text}`;
}
