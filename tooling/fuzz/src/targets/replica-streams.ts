/*
 * Streams between volumes. A damaged stream gives a beginning of its frames and never ends well; a sender that lies gets a refusal.
 */
import { concatBytes } from "@holdfast/environment/internal";
import {
  decodeItems,
  FrameReader,
  FrameType,
  FrameWriter,
  ItemsBegin,
  ObjectDescription,
  ObjectsBegin,
  receiveObjects,
  streamPreamble,
  VolumeEndpointError,
} from "@holdfast/volume-endpoint/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { FindingError, type FuzzTarget, isRefusal, type Verdict, verdictOf } from "../target.ts";
import { chunksOf } from "./pieces.ts";

/** A put of "a" and a deletion of "bc". */
const ITEMS = Uint8Array.of(1, 0, 3, 0, 0, 0, 97, 1, 2, 3, 2, 0, 255, 255, 255, 255, 98, 99);
const BODIES = [ITEMS, ITEMS.subarray(0, 10), ITEMS.subarray(10)];

/** The targets of this file. */
export function replicaStreamTargets(): readonly FuzzTarget[] {
  const writer = new FrameWriter();
  const frames = BODIES.map((body) => writer.add(body).seal(FrameType.items).slice());
  const stream = concatBytes([streamPreamble(), ...frames, writer.seal(FrameType.end)]);
  const read = async (input: Uint8Array, entropy: number): Promise<Verdict> => {
    const reader = new FrameReader(piecesOf(input, entropy), undefined);
    for (const sent of [...BODIES, undefined]) {
      const body = await reader.untilEnd(FrameType.items);
      if (body === undefined || sent === undefined ? body !== sent : !equalBytes(body, sent))
        throw new FindingError("a stream has other frames than were sent");
    }
    if (!equalBytes(input, stream)) throw new FindingError("a damaged stream passes for whole");
    return "accepted";
  };
  return [
    {
      name: "damaged streams between volumes",
      weight: 2,
      seeds: [stream],
      isFixedLength: false,
      feed: (input, entropy) =>
        read(input, entropy).catch((error: unknown) => {
          if (!(error instanceof VolumeEndpointError)) throw error;
          return "refused";
        }),
    },
    {
      name: "items of a stream",
      weight: 1,
      seeds: BODIES,
      isFixedLength: false,
      feed: (input) => verdictOf(() => decodeItems(input)),
    },
    {
      name: "beginning of a stream of items",
      weight: 1,
      seeds: [
        ItemsBegin.encode({
          fromGuid: "1".repeat(32),
          toGuid: "2".repeat(32),
          after: ITEMS,
          nextId: 7n,
          properties: [{ name: "owner", value: "ada" }],
        }),
      ],
      isFixedLength: false,
      feed: (input) => verdictOf(() => ItemsBegin.decode(input)),
    },
    lyingObjectTarget(),
  ];
}

/** The description of an object is mutated, and its data stays. */
function lyingObjectTarget(): FuzzTarget {
  const dataBytes = concatBytes(BODIES).length;
  const object = { store: "files", name: "a", version: "1", modifiedMs: 1 };
  return {
    name: "objects of a stream",
    weight: 1,
    seeds: [0, 1 << 20].map((offset) =>
      ObjectDescription.encode({ ...object, offset, size: offset + dataBytes }),
    ),
    isFixedLength: false,
    async feed(input, entropy) {
      const writer = new FrameWriter();
      const frame = (type: number, body: Uint8Array): Uint8Array => writer.add(body).seal(type).slice();
      const stream = concatBytes([
        streamPreamble(),
        frame(FrameType.objectsBegin, ObjectsBegin.encode({ sender: "0".repeat(16) })),
        frame(FrameType.object, input),
        ...BODIES.map((body) => frame(FrameType.data, body)),
        writer.seal(FrameType.end),
      ]);
      const stored: Uint8Array[] = [];
      try {
        await receiveObjects(
          new FrameReader(piecesOf(stream, entropy), undefined),
          async (_sender, { size, offset }, next) => {
            for await (const bytes of next(size - offset)) stored.push(bytes.slice());
            if (concatBytes(stored).length !== size - offset)
              throw new FindingError("an object has another size than its description");
          },
          undefined,
        );
      } catch (error) {
        if (isRefusal(error)) return "refused";
        throw error;
      }
      if (!equalBytes(concatBytes(stored), concatBytes(BODIES)))
        throw new FindingError("an object has other bytes than were sent");
      return "accepted";
    },
  };
}

/** The input as a stream. */
export async function* piecesOf(input: Uint8Array, entropy: number): AsyncGenerator<Uint8Array> {
  yield* chunksOf(input, entropy);
}
