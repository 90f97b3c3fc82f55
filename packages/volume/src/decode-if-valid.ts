import { isRangeError } from "@holdfast/environment";
import { MessageError } from "@holdfast/wire-format";

/** Decodes `bytes`; undefined if they are malformed. */
export function decodeIfValid<V>(codec: { decode(bytes: Uint8Array): V }, bytes: Uint8Array): V | undefined {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (isRangeError(error) || error instanceof MessageError) return undefined;
    throw error;
  }
}
