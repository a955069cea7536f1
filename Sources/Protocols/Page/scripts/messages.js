// The message formats of the agent SDKs.

const isText = (value) => typeof value === "string";
const isRecord = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/** Keeps the digits of long integers where the browser can, and takes NaN and Infinity for strings. A reviver would
    need seconds for a large entry. */
function parseExactly(text) {
  if (!/\d{16}|NaN|Infinity/.test(text)) return JSON.parse(text);
  const mark = `${Math.random()}${Math.random()}:`;
  let isInString = false;
  const root = [JSON.parse(text.replace(/\\.|"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])|NaN|-?Infinity/g, (token) => {
    if (token === '"') isInString = !isInString;
    if (token === '"' || isInString) return token;
    if (!/\d/.test(token)) return `"${token}"`;
    return JSON.rawJSON && !Number.isSafeInteger(Number(token)) ? `"${mark}${token}"` : token;
  }))];
  for (const pending = [root]; pending.length > 0;) {
    const holder = pending.pop();
    for (const name of Array.isArray(holder) ? holder.keys() : Object.keys(holder)) {
      const value = holder[name];
      if (isText(value) && value.startsWith(mark)) holder[name] = JSON.rawJSON(value.slice(mark.length));
      else if (typeof value === "object" && value !== null) pending.push(value);
    }
  }
  return root[0];
}

/** The data of a message. What cannot be parsed stays text.
    @type {(entry: Fields) => any} */
function dataOf({ data, data_text: text }) {
  try {
    return text === undefined ? data : parseExactly(text);
  } catch {
    return text;
  }
}

/** A string as it is, and anything else as JSON. Only short JSON is indented. */
function asText(value, indent) {
  try {
    const text = isText(value) ? value : JSON.stringify(value) ?? "";
    return (indent && text.length <= SHOWN_CHARACTERS && indented(text)) || text;
  } catch {
    return "(nested too deeply to show)";
  }
}

/** The `role`, `speaker` and `parts` of an entry of the Claude Agent SDK, an item of the OpenAI Agents SDK, an event of
    Google's ADK, a LangChain message, or any other JSON. A part is a `text`, or it has a `title` and is folded.
    @type {(data: any) => { role?: string, speaker: string, parts: Fields[] }} */
function messageOf(data) {
  const known = isRecord(data) && (adkEvent(data) ?? chatMessage(data) ?? openAIItem(data) ?? langChainMessage(data));
  const { role, name, parts } = known || {};
  if (!parts?.length) {
    const speaker = [name, role, data?.type].find((each) => isText(each) && each) ?? "data";
    return { speaker, parts: [isText(data) ? { text: data } : { title: "JSON", value: data }] };
  }
  // Claude and ADK send the results of tools in the user's name.
  if (parts.every((part) => part.isResult)) return { role: "tool", speaker: "tool", parts };
  return { role: ["user", "assistant"].includes(role) ? role : "other", speaker: name || role || "data", parts };
}

function adkEvent(event) {
  if (!isText(event.author) || !(Array.isArray(event.content?.parts) || isRecord(event.actions))) return null;
  const delta = event.actions?.state_delta ?? event.actions?.stateDelta;
  const error = event.error_message ?? event.errorMessage;
  const parts = [
    ...contentParts(event.content?.parts),
    isRecord(delta) && Object.keys(delta).length > 0 && { title: "State change", value: delta },
    isText(error) && { title: "Error", isError: true, text: error },
  ];
  return { role: event.author === "user" ? "user" : "assistant", name: event.author, parts: parts.filter(Boolean) };
}

/** Claude wraps the message in an entry. */
function chatMessage(data) {
  const { role, content, tool_calls: calls, tool_call_id: call } = isRecord(data.message) ? data.message : data;
  if (data.type === "summary" && isText(data.summary)) return { role: "summary", parts: [{ text: data.summary }] };
  if (data.type === "system" && isText(content)) return { role: "system", parts: [{ text: content }] };
  if (!isText(role)) return null;
  if (role === "tool") return { role, parts: [toolResult({ call }, content)] };
  return { role, parts: [...contentParts(content), ...contentParts(calls)] };
}

const LANGCHAIN_ROLES = new Map(Object.entries({ human: "user", ai: "assistant", system: "system", tool: "tool" }));

function langChainMessage({ type, name, content, status, tool_calls: calls, tool_call_id: call }) {
  const role = LANGCHAIN_ROLES.get(type);
  if (!role || content === undefined) return null;
  if (role === "tool") return { role, parts: [toolResult({ name, call, isError: status === "error" }, content)] };
  const parts = contentParts(content);
  // Some models repeat their tool calls in the content.
  const repeated = new Set(parts.map((part) => part.call).filter(isText));
  return { role, parts: [...parts, ...contentParts(calls).filter((part) => !repeated.has(part.call))] };
}

function openAIItem(item) {
  if (!isText(item.type) || !/^reasoning$|_call(_output)?$/.test(item.type)) return null;
  return { role: "assistant", parts: [contentPart(item)] };
}

function contentParts(content) {
  if (content === undefined || content === null || content === "") return [];
  return (Array.isArray(content) ? content : [content]).map(contentPart);
}

function contentPart(part) {
  if (isText(part)) return { text: part };
  if (!isRecord(part)) return { title: "JSON", value: part };
  const type = isText(part.type) ? part.type : "";
  const text = [part.text, part.refusal].find(isText);
  if (text !== undefined) return { title: part.thought ? "Thinking" : null, text };
  if (isText(part.thinking)) return { title: "Thinking", text: part.thinking };
  if (type === "reasoning" && Array.isArray(part.summary) && part.summary.length > 0) {
    return { title: "Thinking", text: part.summary.map((each) => each?.text).filter(isText).join("\n\n") };
  }
  const call = part.function_call ?? part.functionCall ?? part.function;
  const response = part.function_response ?? part.functionResponse;
  if (isRecord(call)) return { title: "Tool call", name: call.name, call: part.id, value: call.args ?? call.arguments };
  if (isRecord(response)) return toolResult({ name: response.name }, response.response);
  if (type === "image_generation_call") return plainPart(part);
  if (/tool_use$|_call$/.test(type)) {
    const value = part.input ?? part.arguments ?? part.args ?? part.action ?? part;
    return { title: "Tool call", name: part.name ?? type, call: part.call_id ?? part.id, value };
  }
  if (/tool_result$|_call_output$/.test(type)) {
    const about = { call: part.tool_use_id ?? part.call_id, isError: part.is_error === true };
    return toolResult(about, part.content ?? part.output);
  }
  return plainPart(part);
}

/** A text, an image, or else JSON. */
function plainPart(part) {
  if (isText(part.text)) return { text: part.text };
  const image = imageOf(part);
  if (image) return { title: "Image", image };
  const address = part.type === "image" ? (part.source ?? part).url : part.image_url?.url ?? part.image_url;
  if (isText(address)) return { title: "Image (not loaded)", value: address };
  return { title: (isText(part.type) && part.type) || "JSON", value: part };
}

function toolResult(about, value) {
  const result = { ...about, title: about.isError ? "Tool error" : "Tool result", isResult: true };
  const image = isRecord(value) ? imageOf(value) : imageURL(value);
  if (image) return { ...result, parts: [{ title: "Image", image }, { title: "Stored value", value }] };
  const hasParts = Array.isArray(value) && value.length > 0 && value.every((each) => isText(each?.type));
  if (!hasParts) return { ...result, value };
  const isTextOnly = value.every((each) => isText(each.text));
  if (isTextOnly) return { ...result, value: value.map((each) => each.text).join("\n") };
  return { ...result, parts: value.map(plainPart) };
}
