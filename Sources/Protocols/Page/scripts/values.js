// The viewer of stored bytes.

/** Stored bytes as an image, JSON, text or hex. `data` may be their beginning alone. `save` downloads all of them, and
    `reread`, which an image needs, requests them. */
function viewer(data, size, save, reread = null) {
  const isWhole = data.length === size;
  const text = textOf(data, isWhole);
  const json = isWhole && text !== null ? indented(text) : null;
  const isImage = reread !== null && imageType(data) !== null;
  const readImage = async () => storedImageView(isWhole ? data : await beginningOf(await reread(), LARGE_BYTES));
  const image = isImage && size <= LARGE_BYTES ? awaited(readImage()) : null;
  const extent = soft();
  const forms = { Image: image && "", JSON: json, Text: text, Hex: "" };
  const place = el("pre", { tabindex: "0", "aria-label": "Contents" });
  const buttons = Object.keys(forms).filter((form) => forms[form] !== null).map((form) =>
    el("button", { class: "button", onclick: () => choose(form) }, form));
  const choose = (form) => {
    place.hidden = form === "Image";
    if (image) image.hidden = !place.hidden;
    extent.textContent = isWhole || place.hidden ? bytes(size) : `First ${bytes(data.length)} of ${bytes(size)}`;
    if (isImage && !image) extent.append(". Download this large image to see it.");
    place.classList.toggle("hex", form === "Hex");
    place.textContent = form === "Hex" ? hex(data) : visible(forms[form], "\n\t");
    for (const button of buttons) button.setAttribute("aria-pressed", button.textContent === form);
  };
  choose(buttons[0].textContent);
  return [el("div", { class: "tools" }, extent, buttons, downloadButton(save)), image, place];
}

/** Runs `save`, and shows next to the button why it failed. */
function downloadButton(save, label = "Download") {
  const outcome = el("output", { class: "soft" });
  const onclick = async () => {
    if (button.ariaBusy) return;
    button.ariaBusy = "true";
    outcome.textContent = "Downloading …";
    try {
      await save();
      outcome.textContent = "";
    } catch (failure) {
      outcome.textContent = `Could not download: ${failure.message}`;
    }
    button.ariaBusy = null;
  };
  const button = el("button", { class: "button", "aria-label": label, onclick }, "Download");
  return [button, " ", outcome];
}

/** Saves a key's value or a heap's contents. The transfer continues if the user opens another view. */
async function download(collection, name) {
  saveAs(name.split("/").pop(), await (await read(pathOf(collection, name))).blob());
}

/** Null for what is not UTF-8, or has zeros as binary data do. */
function textOf(data, isWhole) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(data, { stream: !isWhole });
    return text.includes("\0") ? null : text;
  } catch {
    return null;
  }
}

/** JSON with line breaks; null for what is no object or array. It goes by the text, since long numbers would be rounded
    when they are parsed. */
function indented(text) {
  try {
    if (typeof (JSON.parse(text) ?? 0) !== "object") return null;
  } catch {
    return null;
  }
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.min(depth, 32))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|[[{]\s*[\]}]|[[{\]},:]|\s+/g, (part) => {
    if (part === "{" || part === "[") return (depth += 1, part + line());
    if (part === "}" || part === "]") return (depth -= 1, line() + part);
    if (part === ",") return part + line();
    return part === ":" ? ": " : part.trim();
  });
}

function hex(data) {
  const lines = [];
  for (let start = 0; start < data.length; start += 16) {
    const part = [...data.subarray(start, start + 16)];
    const digits = part.map((byte) => byte.toString(16).padStart(2, "0")).join(" ").padEnd(47);
    const text = part.map((byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : ".")).join("");
    lines.push(`${start.toString(16).padStart(5, "0")}  ${digits}  ${text}`);
  }
  return lines.join("\n");
}

/** The first bytes of a response; the rest is not transferred. */
async function beginningOf(response, limit = SHOWN_BYTES) {
  const reader = response.body.getReader();
  const parts = [];
  for (let count = 0; count < limit;) {
    const { done, value } = await reader.read();
    if (done) break;
    parts.push(value);
    count += value.length;
  }
  await reader.cancel();
  return new Uint8Array(await new Blob(parts).arrayBuffer()).subarray(0, limit);
}

function saveAs(title, blob) {
  // A blob URL has this page's origin, so it must not keep a stored media type such as text/html.
  const opaque = blob.slice(0, blob.size, "application/octet-stream");
  const link = el("a", { href: URL.createObjectURL(opaque), download: title });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}
