// The formats of a reply's server-sent events. An object encodes one response, and a method may return no text.

import { stringify } from "../base/json.js";

/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("../logs/follower.js").StreamEntry} StreamEntry */

export const KEEPALIVE = ": keepalive\n\n";
const DONE = "data: [DONE]\n\n";
const ENDED_EARLY = "The response ended before the reply did. Resume the stream.";
const GONE = "The reply was never started, was deleted or has expired. Reload the conversation.";
const NO_RESULT = "The reply ended before the tool returned.";
const TOOL_FAILED = "The tool failed, or its call was denied.";
/** The AI SDK's JSON parser rejects these, which would fail every replay. */
const FORBIDDEN_KEYS = /"__proto__":|"constructor":\{.*"prototype":/s;

export class EventSourceFormat {
  opening = "retry: 500\n\n";

  start() {
    return "";
  }

  /** @param {StreamEntry} entry */
  entry({ data, offset }) {
    const json = jsonOf(data);
    return json ? `id: ${offset}\n${typeof data === "string" ? "" : "event: activity\n"}data: ${json}\n\n` : "";
  }

  reset() {
    return "id: -1\nevent: reset\ndata: null\n\n";
  }

  /** @param {boolean} isRetrying */
  retrying(isRetrying) {
    return `event: retrying\ndata: ${isRetrying}\n\n`;
  }

  /**
   * Without the event `end`, the browser reconnects.
   * @param {Outcome} outcome
   */
  end(outcome) {
    return outcome.status === "open" ? "" : `event: end\ndata: ${JSON.stringify(outcome)}\n\n`;
  }
}

/**
 * The UI message stream of Vercel's AI SDK. The Python client sends the same chunks.
 * A reply has no step markers, since `reset-step` removes only the parts after the last one.
 */
export class AISDKFormat {
  opening = KEEPALIVE;
  #replyId;
  #hasStarted = false;
  /** Makes the ids of parts unique. */
  #count = 0;
  #textId = "";
  /** @type {Map<string, string>} The latest `toolCallId` of each call id, which some providers repeat. */
  #calls = new Map();
  /** @type {Map<unknown, string>} The type of the last activity of each `toolCallId` that has no result. */
  #unfinished = new Map();

  /** @param {string} replyId */
  constructor(replyId) {
    this.#replyId = replyId;
  }

  /** Empties the page's message of this id. Its status stays `open` wherever the response is cut. */
  start() {
    this.#hasStarted = true;
    return chunk("start", { messageId: this.#replyId, messageMetadata: { status: "open" } });
  }

  /** @param {StreamEntry} entry */
  entry({ data }) {
    return typeof data === "string" ? data && this.#text(data) : this.#activity(data);
  }

  reset() {
    this.#textId = "";
    this.#calls.clear();
    this.#unfinished.clear();
    return chunk("reset-step");
  }

  /** @param {boolean} retrying */
  retrying(retrying) {
    return chunk("message-metadata", { messageMetadata: { retrying } });
  }

  /**
   * The SDK ignores `abort` and reads nothing after `error`, so the status precedes them as metadata.
   * @param {Outcome} outcome
   */
  end({ status, reason }) {
    if (status === "open" || !this.#hasStarted) {
      return chunk("error", { errorText: status === "open" ? ENDED_EARLY : GONE }) + DONE;
    }
    let chunks = this.#endText();
    for (const [toolCallId, last] of status === "complete" ? [] : this.#unfinished) {
      if (last === "tool_call") {
        chunks += chunk("tool-output-error", { toolCallId, errorText: NO_RESULT, dynamic: true });
      }
    }
    chunks += chunk("message-metadata", { messageMetadata: { status, reason } });
    const finishReason = this.#unfinished.size > 0 ? "tool-calls" : "stop";
    if (status === "complete") return chunks + chunk("finish", { finishReason }) + DONE;
    if (["stopped", "superseded"].includes(status)) return chunks + chunk("abort", { reason: reason || status }) + DONE;
    return chunks + chunk("error", { errorText: status === "gone" ? GONE : reason || status }) + DONE;
  }

  /** @param {string} delta */
  #text(delta) {
    const start = this.#textId ? "" : chunk("text-start", { id: this.#textId = `text~${++this.#count}` });
    return start + chunk("text-delta", { id: this.#textId, delta });
  }

  #endText() {
    const id = this.#textId;
    this.#textId = "";
    return id && chunk("text-end", { id });
  }

  /** @param {any} activity */
  #activity(activity) {
    const { type, call_id: id, name, confirms } = activity ?? {};
    // ADK asks for an approval with a second call.
    if (type === "tool_call" && typeof confirms === "string") return "";
    const callId = type === "approval" && typeof confirms === "string" ? confirms : id;
    if (["tool_call", "approval"].includes(type) && typeof id === "string" && typeof name === "string") {
      const isNew = type === "tool_call" || !this.#calls.has(callId);
      const chunks = this.#endText() + (isNew ? this.#call(callId, name) : "");
      const toolCallId = this.#calls.get(callId);
      this.#unfinished.set(toolCallId, type);
      return type === "approval" ? chunks + chunk("tool-approval-request", { toolCallId, approvalId: id }) : chunks;
    }
    // The SDK rejects the result of a call that an earlier reply has made.
    if (type === "tool_result" && this.#calls.has(callId)) {
      const toolCallId = this.#calls.get(callId);
      this.#unfinished.delete(toolCallId);
      if (activity.is_error === true) {
        return this.#endText() + chunk("tool-output-error", { toolCallId, errorText: TOOL_FAILED, dynamic: true });
      }
      return this.#endText() + chunk("tool-output-available", { toolCallId, output: null, dynamic: true });
    }
    const json = jsonOf(activity);
    if (!json || FORBIDDEN_KEYS.test(json)) return "";
    return `${this.#endText()}data: {"type":"data-activity","data":${json}}\n\n`;
  }

  /**
   * `providerExecuted` keeps the page from running the tool, and `dynamic` from expecting its arguments.
   * @param {string} callId @param {string} toolName
   */
  #call(callId, toolName) {
    const toolCallId = this.#calls.has(callId) ? `${callId}~${++this.#count}` : callId;
    this.#calls.set(callId, toolCallId);
    return chunk("tool-input-available", { toolCallId, toolName, input: {}, providerExecuted: true, dynamic: true });
  }
}

/** @param {string} type @param {object} [members] */
function chunk(type, members) {
  return `data: ${JSON.stringify({ type, ...members })}\n\n`;
}

/**
 * NaN and Infinity become null. Undefined for a stored piece whose nesting overflows the stack.
 * @param {unknown} data
 */
function jsonOf(data) {
  try {
    return typeof data === "string" ? JSON.stringify(data) : stringify(data);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
