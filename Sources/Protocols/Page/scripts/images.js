// @ts-check
// Stored raster images. Remote images are never loaded, and SVG is markup.

const IMAGE_SIGNATURES = { png: /^\x89PNG\r\n/, jpeg: /^\xff\xd8\xff/, gif: /^GIF8[79]a/, webp: /^RIFF.{4}WEBP/s };

/** The media type by the first bytes, since a declared one is often missing or wrong. Null if it is not an image.
    @type {(data: Uint8Array) => string | null} */
function imageType(data) {
  const start = String.fromCharCode(...data.subarray(0, 12));
  const format = Object.keys(IMAGE_SIGNATURES).find((format) => IMAGE_SIGNATURES[format].test(start));
  return format ? `image/${format}` : null;
}

/** @type {(text: string) => Uint8Array} */
const fromBase64 = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));

/** A data URL if the value is an image in Base64, bare or as a data URL.
    @type {(value: any) => string | null} */
function imageURL(value) {
  if (!isText(value)) return null;
  const data = value.replace(/^data:[^,]{0,100};base64,/, "");
  // ADK uses the URL-safe alphabet.
  const standard = (text) => text.replaceAll("-", "+").replaceAll("_", "/");
  const type = /^[\w+/-]{16}/.test(data) && imageType(fromBase64(standard(data.slice(0, 16))));
  return type ? `data:${type};base64,${standard(data)}` : null;
}

/** A data URL if a part of a message holds an image, in the form of an SDK, of MCP or of LangChain.
    @type {(part: Record<string, any>) => string | undefined} */
function imageOf(part) {
  const { data } = part.source ?? part.inline_data ?? part.inlineData ?? part;
  return [data, part.image_url?.url ?? part.image_url, part.base64, part.result].map(imageURL).find(Boolean);
}

/** @type {(url: string) => HTMLElement} */
function imageView(url) {
  const onerror = () => image.replaceWith(soft("This image is damaged or too large to show."));
  const image = el("img", { alt: "Stored image", decoding: "async", onerror, src: url });
  return image;
}

/** The image in a key or a heap. The page's policy allows only data URLs.
    @type {(data: Uint8Array) => Promise<HTMLElement>} */
async function storedImageView(data) {
  const reader = new FileReader();
  reader.readAsDataURL(new Blob([data], { type: imageType(data) }));
  await once(reader, "loadend");
  return imageView(String(reader.result));
}
