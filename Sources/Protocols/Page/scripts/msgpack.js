// @ts-check
// MessagePack, as LangGraph's default serializer writes it.

/** The DataView types of the tags from 0xca on. */
const PACKED_NUMBERS =
  ["Float32", "Float64", "Uint8", "Uint16", "Uint32", "BigUint64", "Int8", "Int16", "Int32", "BigInt64"];
/** LangGraph's extension types up to this one hold a Python object as `[module, class, arguments]`. */
const LAST_OBJECT_EXTENSION = 5;

/** Decodes one value for display. If the data ends early, so do the strings, arrays and maps in it. */
class Unpacker {
  /** @param {Uint8Array} data */
  constructor(data) {
    this.data = data;
    this.view = new DataView(data.buffer, data.byteOffset, data.length);
    this.place = 0;
  }

  /** @returns {any} */
  value() {
    const tag = this.number("Uint8");
    const length = (first) => this.number(`Uint${8 << (tag - first)}`);
    if (tag < 0x80) return tag;
    if (tag < 0x90) return this.map(tag - 0x80);
    if (tag < 0xa0) return this.array(tag - 0x90);
    if (tag < 0xc0) return this.text(tag - 0xa0);
    if (tag < 0xc4) return [null, null, false, true][tag - 0xc0];
    if (tag < 0xc7) return `(${bytes(this.take(length(0xc4)).length)} of binary data)`;
    if (tag < 0xca) return this.extension(length(0xc7));
    if (tag < 0xd4) return this.number(PACKED_NUMBERS[tag - 0xca]);
    if (tag < 0xd9) return this.extension(1 << (tag - 0xd4));
    if (tag < 0xdc) return this.text(length(0xd9));
    // Arrays and maps have no form with an 8-bit length.
    if (tag < 0xde) return this.array(length(0xdb));
    if (tag < 0xe0) return this.map(length(0xdd));
    return tag - 0x100;
  }

  /** An integer that a double would round becomes text.
      @type {(type: string) => any} */
  number(type) {
    const start = this.place;
    this.place += Number(type.match(/\d+/)[0]) / 8;
    const value = this.place > this.data.length ? 0 : this.view[`get${type}`](start);
    return typeof value === "bigint" && !Number.isSafeInteger(Number(value)) ? String(value) : Number(value);
  }

  /** @type {(count: number) => Uint8Array} */
  take(count) {
    this.place += count;
    return this.data.subarray(this.place - count, this.place);
  }

  /** @type {(count: number) => string} */
  text(count) {
    return Unpacker.decoder.decode(this.take(count));
  }

  /** `total` is its stored length.
      @type {(total: number, next?: () => any) => any[] & { total: number }} */
  array(total, next = () => this.value()) {
    const items = [];
    while (items.length < total && this.place < this.data.length) items.push(next());
    return Object.assign(items, { total });
  }

  /** @type {(count: number) => Fields} */
  map(count) {
    return Object.fromEntries(this.array(count, () => [asText(this.value(), 0), this.value()]));
  }

  /** @type {(count: number) => any} */
  extension(count) {
    const type = this.number("Uint8");
    const value = new Unpacker(this.take(count)).value();
    if (type > LAST_OBJECT_EXTENSION || !Array.isArray(value)) return value;
    const [, name, fields] = value;
    // A message stores its type after its content, so one that ends early lacks it.
    const kind = isText(name) && name.match(/^(Human|AI|System|Tool)Message$/)?.[1];
    return kind && isRecord(fields) ? { type: kind.toLowerCase(), ...fields } : fields;
  }

  static decoder = new TextDecoder();
}
