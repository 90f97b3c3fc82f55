import { HoldfastError } from "@holdfast/environment";
import { ITEM_VALUE_BYTES_MAX, LONG_VALUE_BYTES_MAX, ValueTooLongError } from "@holdfast/item-store/internal";
import { FileError } from "@holdfast/text";
import type { ReachOptions } from "../reach/reach.ts";

/** An input that is too long is counted up to this limit, to report its size. The input may be endless. */
const COUNTED_BYTES_MAX = 64 * 1024 * 1024;

class EndlessValueError extends HoldfastError<ValueTooLongError["code"], Record<string, never>> {
  static override readonly name: string = "EndlessValueError";

  constructor(bytesMax: number) {
    const message = `a value has at most ${bytesMax} bytes, this one has more than ${COUNTED_BYTES_MAX}: store it with "holdfast object put"`;
    super("ERR_HOLDFAST_VALUE_TOO_LONG", "usage", message, {});
  }
}

/** The longest value that a command writes. */
export function valueBytesMaxOf({ isFolder }: Pick<ReachOptions, "isFolder">): number {
  return isFolder === true ? LONG_VALUE_BYTES_MAX : ITEM_VALUE_BYTES_MAX;
}

/** The value that a word of the call stands for: its bytes, or standard input for "-". */
export async function readValue(word: string, bytesMax: number): Promise<Buffer> {
  if (word !== "-") return Buffer.from(word);
  const input: AsyncIterable<Buffer> = process.stdin;
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of input) {
      bytes += chunk.length;
      if (bytes <= bytesMax) chunks.push(chunk);
      if (bytes > COUNTED_BYTES_MAX) break;
    }
  } catch (error) {
    throw new FileError("read", "standard input", error);
  }
  if (bytes > COUNTED_BYTES_MAX) throw new EndlessValueError(bytesMax);
  if (bytes > bytesMax) throw new ValueTooLongError(bytes, bytesMax);
  return Buffer.concat(chunks);
}
