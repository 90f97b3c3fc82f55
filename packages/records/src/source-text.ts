/*
 * Decodes the text of a source. Its byte order mark or the user names the encoding, and otherwise it is UTF-8. Invalid
 * bytes are an error, and are never replaced.
 */
import { isRangeError } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";

/** The start of a source, which has its byte order mark, and shows whether it is text. */
const HEAD_BYTES = 16;

const [NEWLINE, CARRIAGE_RETURN] = [0x0a, 0x0d];

const ADVICE =
  "name its encoding with --encoding, for instance windows-1252, shift_jis or utf-16le. If it is an archive, a spreadsheet or a database, unpack it, or export it as CSV or JSON";

/**
 * Yields the text of a source in pieces, none of which ends within "\r\n". The lines before an invalid byte are yielded
 * before the error is thrown.
 *
 * @param label - The encoding of a source without a byte order mark: any label of the Encoding Standard.
 * @throws {@link UsageError} naming the line that cannot be decoded.
 */
export async function* decodeSource(
  chunks: AsyncIterable<Uint8Array>,
  label: string = "utf-8",
): AsyncGenerator<string, void, void> {
  let decoder: Decoder | undefined;
  let [text, line] = ["", 1];
  const refusal = (cause?: unknown): UsageError =>
    new UsageError(`line ${line} is not text in ${decoder?.encoding.toUpperCase()}: ${ADVICE}`, { cause });
  for await (const chunk of withWholeHead(chunks)) {
    const isFirst = decoder === undefined;
    decoder ??= await decoderOf(chunk ?? new Uint8Array(0), label);
    let cause: unknown;
    try {
      if (chunk === undefined) text += decoder.decode();
      else for (const bytes of linesIn(chunk)) text += decoder.decode(bytes, { stream: true });
    } catch (error) {
      cause = error;
    }
    // Binary files, and UTF-16 without a mark, can be valid UTF-8. A key in the first row of an export may have a zero too.
    if (isFirst && text.slice(0, HEAD_BYTES).includes("\0") && !/^"_*key"/.test(text)) throw refusal(cause);
    const end = text.length - Number(chunk !== undefined && cause === undefined && text.endsWith("\r"));
    const piece = text.slice(0, end);
    [text, line] = [text.slice(end), line + newlinesIn(piece)];
    if (piece !== "") yield piece;
    if (cause !== undefined) throw refusal(cause);
  }
}

interface Decoder {
  readonly encoding: string;
  decode(bytes?: Uint8Array, options?: { readonly stream: boolean }): string;
}

/** The decoder of Node.js is not used: it treats windows-1252 as ISO-8859-1, and accepts some bytes that are invalid in GBK. */
async function decoderOf(head: Uint8Array, label: string): Promise<Decoder> {
  const { getBOMEncoding, TextDecoder } = await import("@exodus/bytes/encoding.js");
  try {
    return new TextDecoder(getBOMEncoding(head) ?? label, { fatal: true });
  } catch (cause) {
    if (!isRangeError(cause)) throw cause;
    throw new UsageError(
      `there is no encoding "${label}": name it as browsers do, for instance windows-1252, gbk or shift_jis`,
      { cause },
    );
  }
}

/** The chunks, of which the first has the whole head, and then undefined for the end. */
async function* withWholeHead(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array | undefined> {
  let head: Uint8Array | undefined = new Uint8Array(0);
  for await (const chunk of chunks) {
    const bytes: Uint8Array = head === undefined ? chunk : Buffer.concat([head, chunk]);
    head = head !== undefined && bytes.length < HEAD_BYTES ? bytes : undefined;
    if (head === undefined) yield bytes;
  }
  if (head !== undefined) yield head;
  yield undefined;
}

/** Cuts a chunk after each line end, so that an invalid byte costs only its line. In UTF-16LE, a zero belongs to that end. */
function* linesIn(chunk: Uint8Array): Generator<Uint8Array> {
  for (let start = 0, end = 0; start < chunk.length; start = end) {
    while (end < chunk.length && chunk[end] !== NEWLINE && chunk[end] !== CARRIAGE_RETURN) end += 1;
    end += chunk[end + 1] === 0 ? 2 : 1;
    yield chunk.subarray(start, end);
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
