/*
 * Decodes the text of a source in any encoding. Invalid bytes are an error, and are never replaced.
 *
 * A byte order mark selects the encoding and is removed. JSON begins with ASCII, so UTF-16 is also detected without a mark. All else is
 * UTF-8 unless the user names an encoding, because code pages cannot be distinguished.
 */
import { isRangeError } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";

/** Limit on bytes that wait for a character boundary. It exceeds the longest record. */
const PENDING_BYTES_MAX: number = 16 * 1024 * 1024;

/** Enough for every mark and magic number. */
const HEAD_BYTES = 16;

/** Bytes below this value are never part of a longer character, except in ISO-2022-JP. */
const PLAIN_BYTE_MAX = 0x2f;

const NEWLINE = 0x0a;

/** No piece ends with this byte: "\n" may follow, and the pair is one line ending. */
const CARRIAGE_RETURN = 0x0d;

/** Magic numbers of formats that must be unpacked or converted first. */
const PACKED: readonly { readonly magic: readonly number[]; readonly hint: string }[] = [
  { magic: [0x1f, 0x8b], hint: "is compressed with gzip: unpack it" },
  { magic: [0xfd, 0x37, 0x7a, 0x58], hint: 'is compressed: "xzcat FILE | holdfast import URL -" reads it' },
  ...Array.from("123456789", (level) => ({
    magic: [...Buffer.from(`BZh${level}`)],
    hint: 'is compressed: "bzcat FILE | holdfast import URL -" reads it',
  })),
  { magic: [...Buffer.from("HFSTREAM")], hint: 'is a backup: "holdfast restore" reads it' },
  {
    magic: [...Buffer.from("SQLite format 3\0")],
    hint: `is a database of SQLite: "sqlite3 -json FILE 'SELECT * FROM users' | holdfast import URL - --key id --prefix user/" reads a table`,
  },
  {
    magic: [0x37, 0x7f, 0x06],
    hint: 'is a write-ahead log of SQLite: read its database with "sqlite3 -json"',
  },
  {
    magic: [...Buffer.from("PRAGMA foreign_k")],
    hint: 'is a dump of SQLite: write each table with "sqlite3 -json" instead',
  },
  ...["REDIS00", "VALKEY0", "*2\r\n$6\r\nSELECT"].map((magic) => ({
    magic: [...Buffer.from(magic)],
    hint: 'is a data file of Redis or Valkey: load it into a server, and write its items as JSON lines of "key" and "value"; --string imports them as strings',
  })),
  { magic: [0xd0, 0xcf, 0x11, 0xe0], hint: "is a spreadsheet or another Office file: save it as CSV" },
  { magic: [0x28, 0xb5, 0x2f, 0xfd], hint: 'is compressed: "zstdcat FILE | holdfast import URL -" reads it' },
  {
    magic: [0x50, 0x4b, 0x03, 0x04],
    hint: "is a ZIP archive or a spreadsheet: unpack it, or save it as CSV",
  },
  { magic: [0xff, 0xfe, 0, 0], hint: "is written in UTF-32: save it in UTF-8" },
  { magic: [0, 0, 0xfe, 0xff], hint: "is written in UTF-32: save it in UTF-8" },
];

const MARKS: readonly { readonly magic: readonly number[]; readonly encoding: string }[] = [
  { magic: [0xef, 0xbb, 0xbf], encoding: "utf-8" },
  { magic: [0xff, 0xfe], encoding: "utf-16le" },
  { magic: [0xfe, 0xff], encoding: "utf-16be" },
];

type Decode = (bytes: Uint8Array) => string;

/**
 * Yields the text of a source in pieces. The text before an invalid byte is yielded before the error is thrown.
 *
 * @param label - The encoding, unless the first bytes identify one: any label of the Encoding Standard.
 * @throws {@link UsageError} naming the line and offset of the invalid byte.
 */
export async function* decodeSource(
  chunks: AsyncIterable<Uint8Array>,
  label: string | undefined,
): AsyncGenerator<string, void, void> {
  let pending: Uint8Array = new Uint8Array(0);
  /** Chunks that are not in `pending` yet. */
  let waiting: Uint8Array[] = [];
  let waitingBytes = 0;
  let reader: SourceDecoder | undefined;
  for await (const chunk of chunks) {
    waiting.push(chunk);
    waitingBytes += chunk.length;
    // A long line is copied and searched again only when it has doubled or may have ended.
    if (waitingBytes < pending.length && !chunk.includes(NEWLINE)) continue;
    pending = Buffer.concat([pending, ...waiting]);
    [waiting, waitingBytes] = [[], 0];
    if (reader === undefined) {
      if (pending.length < HEAD_BYTES) continue;
      [reader, pending] = await begin(pending, label);
    }
    const end = reader.plainEnd(pending);
    if (end > 0) yield* reader.read(pending.subarray(0, end));
    pending = pending.subarray(end);
    if (pending.length > PENDING_BYTES_MAX)
      throw new UsageError(
        `line ${reader.line} has more than ${PENDING_BYTES_MAX} bytes, which is too long for a record`,
      );
  }
  pending = Buffer.concat([pending, ...waiting]);
  if (reader === undefined) [reader, pending] = await begin(pending, label);
  yield* reader.read(pending);
}

async function begin(
  head: Uint8Array,
  label: string | undefined,
): Promise<[reader: SourceDecoder, rest: Uint8Array]> {
  const packed = PACKED.find(({ magic }) => startsWith(head, magic));
  if (packed !== undefined) throw new UsageError(`the source ${packed.hint}`);
  const mark = MARKS.find(({ magic }) => startsWith(head, magic));
  const encoding = mark?.encoding ?? utf16Of(head) ?? label ?? "utf-8";
  const markBytes = mark?.magic.length ?? 0;
  return [new SourceDecoder(await decoderOf(encoding), markBytes), head.subarray(markBytes)];
}

function startsWith(bytes: Uint8Array, magic: readonly number[]): boolean {
  return magic.every((byte, index) => bytes[index] === byte);
}

/** Detects UTF-16 by the zero byte of the first character, which is ASCII. Two zero bytes are not UTF-16. */
function utf16Of([first, second]: Uint8Array): string | undefined {
  if (first === undefined || second === undefined || (first === 0) === (second === 0)) return undefined;
  return second === 0 ? "utf-16le" : "utf-16be";
}

interface Decoder {
  readonly encoding: string;
  readonly make: () => { decode(bytes?: Uint8Array, options?: { stream: boolean }): string };
}

/** The decoder of Node.js is used only for UTF-8: it treats windows-1252 as ISO-8859-1, and accepts some bytes that are invalid in GBK. */
async function decoderOf(label: string): Promise<Decoder> {
  const { TextDecoder: Kind } = label === "utf-8" ? globalThis : await import("@exodus/bytes/encoding.js");
  const make = (): InstanceType<typeof Kind> => new Kind(label, { fatal: true, ignoreBOM: true });
  try {
    return { encoding: make().encoding, make };
  } catch (cause) {
    if (!isRangeError(cause)) throw cause;
    throw new UsageError(
      `there is no encoding "${label}": name it as browsers do, for instance windows-1252, gbk or shift_jis`,
      { cause },
    );
  }
}

/** Decodes whole characters, and tracks the line and byte position. */
class SourceDecoder {
  readonly #decoder: Decoder;
  readonly #decode: Decode;
  #offset: number;
  #line = 1;

  constructor(decoder: Decoder, offset: number) {
    this.#decoder = decoder;
    this.#offset = offset;
    const whole = decoder.make();
    this.#decode = (bytes) => whole.decode(bytes);
  }

  /** The number of the line that the next text belongs to. */
  get line(): number {
    return this.#line;
  }

  /** The offset after the last byte that certainly ends a character. */
  plainEnd(bytes: Uint8Array): number {
    const { encoding } = this.#decoder;
    if (encoding === "iso-2022-jp") return bytes.lastIndexOf(NEWLINE) + 1;
    const isWide = encoding.startsWith("utf-16");
    const [width, low] = [isWide ? 2 : 1, encoding === "utf-16be" ? 1 : 0];
    for (let at = bytes.length - (bytes.length % width) - width; at >= 0; at -= width) {
      const byte = bytes[at + low] ?? 0;
      const isPlain = byte <= PLAIN_BYTE_MAX && (!isWide || bytes[at + 1 - low] === 0);
      if (isPlain && byte !== CARRIAGE_RETURN) return at + width;
    }
    return 0;
  }

  *read(bytes: Uint8Array): Generator<string, void, void> {
    let text: string;
    try {
      text = this.#decode(bytes);
    } catch (cause) {
      const { text: before, at } = this.#readableIn(bytes);
      yield before;
      this.#line += newlinesIn(before);
      throw this.#unreadable(this.#offset + at, bytes[at] ?? 0, cause);
    }
    this.#offset += bytes.length;
    this.#line += newlinesIn(text);
    yield text;
  }

  /** The text before the first invalid character, and that character's offset. */
  #readableIn(bytes: Uint8Array): { readonly text: string; readonly at: number } {
    const decoder = this.#decoder.make();
    let [text, at] = ["", 0];
    try {
      for (let index = 0; index < bytes.length; index += 1) {
        const letter = decoder.decode(bytes.subarray(index, index + 1), { stream: true });
        if (letter === "") continue;
        text += letter;
        at = index + 1;
      }
    } catch {
      // This is the invalid character. A character that is truncated at the end does not throw here.
    }
    return { text, at };
  }

  #unreadable(offset: number, byte: number, cause: unknown): UsageError {
    const { encoding } = this.#decoder;
    const hint =
      encoding === "utf-8"
        ? "name the source's encoding with --encoding, for instance windows-1252, gbk or shift_jis"
        : "it is damaged, or has another encoding: see --encoding";
    return new UsageError(
      `line ${this.#line} is not ${encoding.toUpperCase()} at byte ${offset + 1} of the source (0x${byte.toString(16).padStart(2, "0")}): ${hint}`,
      { cause },
    );
  }
}

/** The text with "\n" at the end of each line. */
export function withNewlines(text: string): string {
  return text.includes("\r") ? text.replace(/\r\n?/g, "\n") : text;
}

/** The number of line ends of any kind. */
export function newlinesIn(piece: string): number {
  const text = withNewlines(piece);
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) count += 1;
  return count;
}
