/* The frames of the lane, as both ends read them from a socket. What is accepted must encode to the same bytes. */
import { concatBytes, utf8 } from "@holdfast/environment/internal";
import {
  DatasetKeys,
  decodeRequest,
  decodeVerdicts,
  encodeAnswer,
  encodeRequest,
  encodeVerdicts,
  FrameReader,
  MAIN_DATASET,
  verdictsFor,
} from "@holdfast/item-store/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { FindingError, type FuzzTarget, verdictOf } from "../target.ts";

const SEQUENCE = 7n;

/** The targets of this file. */
export function laneTargets(): readonly FuzzTarget[] {
  const keys = new DatasetKeys(MAIN_DATASET);
  const value = utf8.encode("12");
  const calls = [
    { writes: [{ key: keys.key("a"), value }, { key: keys.key("long".repeat(30)) }], isIncrement: false },
    { writes: [{ key: keys.key("sum"), value, isRelaxed: true }], isIncrement: true },
  ];
  const request = encodeRequest({ sequence: SEQUENCE, term: 3n, slot: 1, calls }).slice();
  const verdicts = [undefined, new Uint8Array(), value];
  const answer = encodeAnswer(SEQUENCE, encodeVerdicts(verdicts)).slice();
  return [
    {
      name: "lane requests by session",
      weight: 1,
      seeds: [request],
      isFixedLength: false,
      feed: (input) => verdictOf(() => checkSame(recodeRequest(input), input)),
    },
    socketTarget("lane requests", request, recodeRequest),
    socketTarget("lane answers", answer, (frame) => {
      const found = verdictsFor(SEQUENCE, frame);
      return found === undefined
        ? frame
        : encodeAnswer(SEQUENCE, encodeVerdicts(decodeVerdicts(found, verdicts.length)));
    }),
  ];
}

function socketTarget(
  name: string,
  sample: Uint8Array,
  recode: (frame: Uint8Array) => Uint8Array,
): FuzzTarget {
  const read = (input: Uint8Array, pieceBytes: number): void => {
    let takenBytes = 0;
    const reader = new FrameReader((frame) => {
      checkSame(recode(frame), input.subarray(takenBytes, takenBytes + frame.length));
      takenBytes += frame.length;
    });
    for (let at = 0; at < input.length; at += pieceBytes) {
      const piece = Uint8Array.from(input.subarray(at, at + pieceBytes));
      reader.push(piece);
      // A socket reuses its buffer.
      piece.fill(0);
    }
  };
  return {
    name,
    weight: 2,
    seeds: [sample, concatBytes([sample, sample])],
    isFixedLength: false,
    feed: (input, entropy) => verdictOf(() => read(input, 1 + ((entropy >>> 0) % (input.length + 1)))),
  };
}

function checkSame(recoded: Uint8Array, sent: Uint8Array): void {
  if (!equalBytes(recoded, sent)) throw new FindingError("a frame of the lane is read as another one");
}

function recodeRequest(frame: Uint8Array): Uint8Array {
  return encodeRequest(decodeRequest(frame));
}
