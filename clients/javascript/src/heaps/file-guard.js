// Notices that a file changes while a stream of Node.js reads it.

import { SourceChanged } from "../base/errors.js";

/**
 * For a file stream, returns a function that takes the digest of what was read, and throws if the file has changed
 * other than by growing. It examines the descriptor, so a file that is replaced or deleted is uploaded as it was.
 * @param {any} stream @param {import("./source.js").NodeModules} modules
 * @returns {((digest: string) => Promise<void>) | undefined}
 */
export function guardFile(stream, modules) {
  if (!(stream instanceof modules.fs.ReadStream)) return undefined;
  const status = () => {
    try {
      return modules.fs.fstatSync(stream.fd, { bigint: true });
    } catch {
      // With the option `fs`, the descriptor need not belong to the operating system.
      return undefined;
    }
  };
  /** @type {any} */
  let before;
  /** @type {(digest: string) => boolean | Promise<boolean>} */
  let isIntact = () => true;
  if (stream.pending) stream.prependOnceListener("open", () => before = status());
  else before = status();
  stream.prependOnceListener("end", () => {
    const after = status();
    if (!before || !after?.isFile()) return;
    if (after.size > before.size) {
      // The times of a file that grows cannot reveal a rewrite.
      const isWhole = (stream.start ?? 0) + stream.bytesRead >= Math.min(Number(before.size), stream.end + 1);
      const present = readAgain(stream, modules).catch(() => undefined);
      isIntact = async (digest) => isWhole && digest === await present;
    } else {
      // The change time reveals a writer that restores the modification time, but it also moves with the link count.
      const isTouched = before.ctimeNs !== after.ctimeNs && before.nlink === after.nlink;
      isIntact = () => !isTouched && before.size === after.size && before.mtimeNs === after.mtimeNs;
    }
  });
  return async (digest) => {
    if (!await isIntact(digest)) throw changed(stream.path ? `the file ${stream.path}` : "the file");
  };
}

/**
 * The present SHA-256 of the range that the stream has read. It opens the file before the stream closes its descriptor.
 * @param {any} stream @param {import("./source.js").NodeModules} modules @returns {Promise<string>}
 */
async function readAgain({ fd, path, start = 0, bytesRead }, { crypto, fs }) {
  const hash = crypto.createHash("sha256");
  if (bytesRead > 0) {
    const own = fs.openSync(fs.existsSync(`/dev/fd/${fd}`) ? `/dev/fd/${fd}` : path);
    for await (const piece of fs.createReadStream("", { fd: own, start, end: start + bytesRead - 1 })) {
      hash.update(piece);
    }
  }
  return hash.digest("hex");
}

/** @param {string} what */
export function changed(what) {
  return new SourceChanged(`${what} changed during the upload. Upload it again when nothing writes to it.`);
}
