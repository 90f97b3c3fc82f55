/*
 * Lines of text in a byte stream whose pieces begin and end anywhere.
 */
import { concatBytes, copyBytes } from "@holdfast/environment/stable";
import { ReplicationError } from "../replication-error.ts";
import { CALL_BYTES_MAX } from "./endpoint-messages.ts";

const NEWLINE = 10;

/** The lines of a stream, each in memory of its own, without its end. */
export async function* linesOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let begun: Uint8Array[] = [];
  for await (const piece of stream) {
    let start = 0;
    for (let end = piece.indexOf(NEWLINE); end >= 0; end = piece.indexOf(NEWLINE, start)) {
      yield concatBytes([...begun, piece.subarray(start, end)]);
      begun = [];
      start = end + 1;
    }
    // A piece is only lent.
    if (start < piece.length) begun.push(copyBytes(piece.subarray(start)));
    if (begun.length > 0) checkLength(begun);
  }
  if (begun.length > 0)
    throw new ReplicationError("ERR_HOLDFAST_REPLICATION_PEER", "the other end's list stops within a line");
}

/** A line with its end. */
export function line(text: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(text.length + 1);
  bytes.set(text);
  bytes[text.length] = NEWLINE;
  return bytes;
}

/** All bytes of a stream, up to a limit. */
export async function collect(stream: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of stream) {
    pieces.push(copyBytes(piece));
    checkLength(pieces);
  }
  return concatBytes(pieces);
}

function checkLength(pieces: readonly Uint8Array[]): void {
  if (lengthOf(pieces) > CALL_BYTES_MAX)
    throw new ReplicationError(
      "ERR_HOLDFAST_REPLICATION_PEER",
      `the other end sent more than ${CALL_BYTES_MAX} bytes for one dataset`,
    );
}

function lengthOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
