/* After a compatible change, add it to the record: `npm test --prefix packages/remote -- recorded-messages --update`. */
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import * as compaction from "@holdfast/compaction/internal";
import * as items from "@holdfast/item-store/internal";
import * as locks from "@holdfast/lock-protocol/internal";
import * as sessions from "@holdfast/net-reliable/internal";
import * as objects from "@holdfast/object-store/internal";
import * as caches from "@holdfast/on-demand/internal";
import * as segments from "@holdfast/segment/internal";
import * as volume from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { CALLS } from "../../src/calls/call-table.ts";
import { Failure } from "../../src/failure.ts";
import * as clients from "../../src/protocol.ts";
import { isCompatible } from "./compatibility.ts";

const RECORD = fileURLToPath(new URL(`version-${volume.PROTOCOL_VERSION}.txt`, import.meta.url));

/** The names of numbers that travel, and of tables of them. */
const NUMBERS = /(?:commands?|refusal|outcome|^control|^answer)$/i;

/** The hash in the super block guards these. */
const STORED = new Set<unknown>(volume.VOLUME_FORMATS);

function linesOf([name, value]: [string, unknown]): string[] {
  const signature: unknown = Reflect.get(Object(value), "signature");
  if (typeof signature === "string") return STORED.has(value) ? [] : [signature];
  if (!NUMBERS.test(name) || typeof value === "function") return [];
  if (typeof value === "number") return [`${name} = ${value}`];
  return Object.entries(Object(value)).flatMap(([field, number]) =>
    typeof number === "number" ? [`${name}.${field} = ${number}`] : [],
  );
}

test("the messages are compatible with those recorded for this version of the protocol", async () => {
  const present = [
    ...[segments.SegmentRef, segments.LIFETIME_FORMAT, Failure].map(({ signature }) => signature),
    ...Array.from(
      CALLS,
      ([number, { request, reply }]) => `call ${number}: ${request.signature} -> ${reply.signature}`,
    ),
    ...[compaction, items, locks, sessions, objects, caches, volume, clients].flatMap((names) =>
      Object.entries(names).flatMap(linesOf),
    ),
  ];
  const recorded = existsSync(RECORD) ? readFileSync(RECORD, "utf8").trimEnd().split("\n") : [];

  const broken = recorded.filter((line) => !present.some((other) => isCompatible(line, other)));

  expect(broken, "keep these messages, or raise PROTOCOL_VERSION").toEqual([]);
  await expect(`${[...new Set(present)].toSorted().join("\n")}\n`).toMatchFileSnapshot(RECORD);
});

test.each([
  [true, "no change", "A[b:B[]+,c:C[d:uint],e:string(8)]+"],
  [
    true,
    "optional fields at the end",
    "A[b:B[]+,c:C[d:uint],e:string(8),f:optional(F[g:string(2)]+),h:optional(uint)]+",
  ],
  [true, "an optional field in an inner message", "A[b:B[f:optional(uint)]+,c:C[d:uint],e:string(8)]+"],
  [false, "a required field", "A[b:B[]+,c:C[d:uint],e:string(8),f:uint]+"],
  [false, "an optional field in the middle", "A[b:B[]+,f:optional(uint),c:C[d:uint],e:string(8)]+"],
  [false, "an optional field in a closed message", "A[b:B[]+,c:C[d:uint,f:optional(uint)],e:string(8)]+"],
  [false, "a wider limit", "A[b:B[]+,c:C[d:uint],e:string(9)]+"],
  [false, "a removed field", "A[b:B[]+,c:C[d:uint]]+"],
])("it is %s that a message stays compatible with %s", (verdict, _, present) => {
  expect(isCompatible("A[b:B[]+,c:C[d:uint],e:string(8)]+", present)).toBe(verdict);
});
