/*
 * Messages about objects and caches, entries of the objects tree, and references to objects.
 */
import * as objects from "@holdfast/object-store/internal";
import {
  OBJECT_TREE_FORMATS,
  ObjectKey,
  objectReference,
  ObjectSection,
  objectTreeEntry,
  parseObjectReference,
} from "@holdfast/object-store/internal";
import * as caches from "@holdfast/on-demand/internal";
import { CacheNote, ObjectNote } from "@holdfast/on-demand/internal";
import { crc32c, equalBytes } from "@holdfast/wire-format/internal";
import { FindingError, type FuzzTarget, type Verdict, verdictOf } from "../target.ts";
import { encodedSample, family, isCodec, messagesOf } from "./family.ts";

const CRC_BYTES = 4;

/** The targets of this file. */
export function objectTargets(): readonly FuzzTarget[] {
  return [
    family("messages about objects", messagesOf(objects)),
    family("messages about caches", messagesOf(caches)),
    family("values of the objects tree", [...OBJECT_TREE_FORMATS, CacheNote, ObjectNote]),
    treeKeys(),
    {
      name: "references to objects",
      weight: 1,
      seeds: [objectReference("photos", { name: "ada/ü.jpg", version: "17" })],
      isFixedLength: false,
      feed: parseReference,
    },
  ];
}

function treeKeys(): FuzzTarget {
  const values = OBJECT_TREE_FORMATS.filter(isCodec).map(encodedSample);
  return {
    name: "keys of the objects tree",
    weight: 1,
    seeds: Object.values(ObjectSection).map((section) => ObjectKey.of(section, [1, 2, 3])),
    isFixedLength: false,
    feed: (key, entropy) => verdictOf(() => objectTreeEntry(key, values[entropy % values.length] ?? key)),
  };
}

/** Any value of an item may be given, so the parser never throws. Half of the inputs get their checksum right again. */
function parseReference(input: Uint8Array, entropy: number): Verdict {
  const value = input.slice();
  const end = value.length - CRC_BYTES;
  if (entropy % 2 === 0 && end >= 0)
    new DataView(value.buffer).setUint32(end, crc32c(value.subarray(0, end)), true);
  const reference = parseObjectReference(value);
  if (reference === undefined) return "refused";
  return verdictOf(() => {
    if (!equalBytes(objectReference(reference.store, reference), value))
      throw new FindingError("two values are the same reference");
  });
}
