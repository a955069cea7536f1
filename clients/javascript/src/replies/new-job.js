// A job that is not stored yet.

import { encode, isJson, isWellFormed, stringify } from "../base/json.js";
import { checkRange } from "../core/arguments.js";
import { copyOf } from "../core/wire.js";

/** @typedef {{ id?: string, delay?: number }} NewJobOptions */

/** @param {string} text @param {number} bytes */
export const fits = (text, bytes) => text !== "" && copyOf(text).length <= bytes && isWellFormed(text);

/** What `Queue.job` returns. Pass it as the option `job` of a reply's `start`. */
export class NewJob {
  /** @param {string} queue @param {unknown} data @param {NewJobOptions} options */
  constructor(queue, data, { id, delay = 0 }) {
    const { text, isStrict } = encode(data);
    checkRange(id === undefined || fits(id, 512), "the id of a job must have 1 to 512 bytes of well-formed Unicode");
    checkRange(isStrict || isJson(text), "the data of a job must be JSON, which has no NaN or Infinity");
    checkRange(fits(text, 1 << 20), "the data of a job exceeds 1 MiB. Store it in a heap, and pass its name.");
    this._queue = queue;
    this._id = id;
    this._text = text;
    this._delay = delay;
  }

  /** @param {string} id @param {object} reply Its link, as in docs/reference/jobs.md. */
  _writes(id, reply) {
    const due = String(Math.round(Date.now() * 1000 + this._delay * 1e6)).padStart(16, "0");
    return [
      { put: `queues/${this._queue}/jobs/${id}`, value: `{"data":${this._text},"reply":${stringify(reply)}}` },
      { put: `queues/${this._queue}/live/${this._delay ? "delayed" : "ready"}/${due}/${id}`, value: "{}" },
      { delete: `queues/${this._queue}/failed/${id}` },
    ];
  }
}
