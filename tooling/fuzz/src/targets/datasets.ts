/*
 * Messages between members, values of the datasets tree, and the entries of runs in the manifest.
 */
import { concatBytes } from "@holdfast/environment/internal";
import { Acceptance, decodeRunEntries, ManifestView } from "@holdfast/compaction/internal";
import { LogRow } from "@holdfast/item-store/internal";
import { SegmentRef } from "@holdfast/segment";
import * as volume from "@holdfast/volume/internal";
import { DATASET_TREE_FORMATS, LogRecord, ReceiveRecord } from "@holdfast/volume/internal";
import { type FuzzTarget, verdictOf } from "../target.ts";
import { family, messagesOf } from "./family.ts";
import { sampleSegment } from "./samples.ts";

/** The targets of this file. */
export function datasetTargets(): readonly FuzzTarget[] {
  return [
    family("messages between members", messagesOf(volume), 28),
    family("values of the datasets tree", [...DATASET_TREE_FORMATS, ReceiveRecord]),
    family("logs of watches", [LogRecord, LogRow]),
    runEntries(),
  ];
}

/** An input is an acceptance and a segment, each as key and value. What is decoded must also make a view. */
function runEntries(): FuzzTarget {
  const ref = { ...sampleSegment(), level: 0 };
  const entries = [
    { key: Uint8Array.of(0x20, ...word(1)), value: Acceptance.encode({ order: 3n, cut: 2 }) },
    { key: Uint8Array.of(0x21, ...word(1), ...word(Number(ref.id)), 0), value: SegmentRef.encode(ref) },
  ];
  return {
    name: "entries of runs",
    weight: 2,
    seeds: [concatBytes(entries.flatMap(({ key, value }) => [key, value]))],
    isFixedLength: false,
    feed: (input) =>
      verdictOf(() => {
        let at = 0;
        const take = ({ length }: Uint8Array): Uint8Array => input.subarray(at, (at += length));
        const added = decodeRunEntries(
          entries.map(({ key, value }) => ({ key: take(key), value: take(value) })),
        );
        ManifestView.EMPTY.changed({ removed: [], added: [], runs: { removed: [], added } });
      }),
  };
}

/** A number below 256 as a big-endian u64. */
function word(number: number): readonly number[] {
  return [0, 0, 0, 0, 0, 0, 0, number];
}
