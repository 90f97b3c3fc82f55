import { HoldfastError } from "@holdfast/environment";
import { ITEM_VALUE_BYTES_MAX, ValueTooLongError } from "@holdfast/item-store";
import { FileError } from "./exit-codes.ts";
import { bytesOf } from "./typed-words.ts";

/** Too long an input is counted this far, to tell its size. It may have no end. */
const COUNTED_BYTES_MAX = 64 * 1024 * 1024;

class EndlessValueError extends HoldfastError<ValueTooLongError["code"], Record<string, never>> {
  constructor() {
    const message = `a value has at most ${ITEM_VALUE_BYTES_MAX} bytes, this one has more than ${COUNTED_BYTES_MAX}: store it with "holdfast object put"`;
    super("ERR_HOLDFAST_VALUE_TOO_LONG", "usage", message, {});
  }
}

/** The value that a word of the call stands for: its bytes, or standard input for "-". */
export async function readValue(word: string): Promise<Buffer> {
  if (word !== "-") return bytesOf(word);
  const input: AsyncIterable<Buffer> = process.stdin;
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of input) {
      bytes += chunk.length;
      if (bytes <= ITEM_VALUE_BYTES_MAX) chunks.push(chunk);
      if (bytes > COUNTED_BYTES_MAX) break;
    }
  } catch (error) {
    throw new FileError("read", "standard input", error);
  }
  if (bytes > COUNTED_BYTES_MAX) throw new EndlessValueError();
  if (bytes > ITEM_VALUE_BYTES_MAX) throw new ValueTooLongError(bytes, ITEM_VALUE_BYTES_MAX);
  return Buffer.concat(chunks);
}
