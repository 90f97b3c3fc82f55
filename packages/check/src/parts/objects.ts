/* Checks the data of all objects, and names the damaged ones. */
import {
  type ObjectExtent,
  ObjectSection,
  type ObjectTreeEntry,
  objectTreeEntry,
} from "@holdfast/object-store/internal";
import { type CheckRun, inParallel } from "../check-run.ts";
import type { MetadataCommitCopy } from "../metadata-commit-copy.ts";
import type { MetadataCommitFollower } from "../metadata-commit-follower.ts";
import { namedObjects } from "../names/object-names.ts";
import type { DamagedObject, Finding } from "../report.ts";
import { type ExtentDamage, ExtentVerifier } from "./extent-damage.ts";

/** Suspects that are kept before they are judged. Each judgement reads the copied tree again. */
const SUSPECTS_MAX = 50_000;

/** An extent that has failed. */
interface Suspect extends ExtentDamage {
  readonly object: number;
  readonly offset: number;
}

/** The blocks that {@link checkObjects} reads. */
export function objectBlocksOf(copy: MetadataCommitCopy): number {
  const [first] = copy.items("objects", objectTreeEntry);
  return first?.type === "totals" ? first.blocks : 0;
}

/** Reads every extent that has blocks. The others are part of the tree. */
export async function checkObjects(
  run: CheckRun,
  copy: MetadataCommitCopy,
  follower: MetadataCommitFollower,
): Promise<void> {
  const verifier = new ExtentVerifier(run);
  let suspects = new Map<string, Suspect>();
  const judgeAll = async (): Promise<void> => {
    const taken = suspects;
    suspects = new Map();
    if (taken.size > 0) await judge(run, await follower.newest(), taken);
  };
  await inParallel(headsAndRanges(copy), async (entry) => {
    if (entry.type !== "extent" || entry.extent.lengthBlocks === 0) return await run.pause();
    const { object, extent } = entry;
    const damage = await verifier.findDamage(extent);
    if (damage !== undefined)
      suspects.set(identityOf(object, extent), { ...damage, object, offset: extent.offset });
    run.counts.objectExtents += 1;
    run.advance(extent.lengthBlocks);
    if (suspects.size >= SUSPECTS_MAX) await judgeAll();
  });
  await judgeAll();
}

/** Reports the suspects that a later commit still has (A5). */
async function judge(
  run: CheckRun,
  later: MetadataCommitCopy,
  suspects: ReadonlyMap<string, Suspect>,
): Promise<void> {
  const owners = new Map([...suspects.values()].map(({ object }) => [object, { object, offset: 0 }]));
  const cached = new Set<number>();
  const confirmed: Suspect[] = [];
  for (const entry of headsAndRanges(later)) {
    await run.pause();
    if (entry.type === "appended" && owners.has(entry.draft)) owners.set(entry.draft, entry);
    if (entry.type === "head" && entry.head.isCached && owners.has(entry.head.id)) cached.add(entry.head.id);
    const suspect =
      entry.type === "extent" ? suspects.get(identityOf(entry.object, entry.extent)) : undefined;
    if (suspect !== undefined) confirmed.push(suspect);
  }
  run.counts.replaced += suspects.size - confirmed.length;
  const placed = confirmed.map((suspect) => placeIn(suspect, owners.get(suspect.object)));
  const names = new Map<number, DamagedObject | undefined>(placed.map(({ object }) => [object, undefined]));
  if (names.size === 0) return;
  for await (const [id, named] of namedObjects(run, later, (object) => names.has(object)))
    names.set(id, named);
  for (const suspect of placed)
    run.find(findingOf(suspect, { named: names.get(suspect.object), isCached: cached.has(suspect.object) }));
}

/** An extent of an appended draft is a part of another object. */
function placeIn(suspect: Suspect, owner: Pick<Suspect, "object" | "offset"> | undefined): Suspect {
  return owner === undefined
    ? suspect
    : { ...suspect, object: owner.object, offset: owner.offset + suspect.offset };
}

function findingOf(
  { block, lost, object: id, offset }: Suspect,
  { named, isCached }: { readonly named: DamagedObject | undefined; readonly isCached: boolean },
): Finding {
  const warning = { severity: "warning", part: "object", block: Number(block) } as const;
  if (named === undefined)
    return {
      ...warning,
      message: `object ${id} is damaged; it has no name, as during an upload or after a deletion`,
      remedy: "check again later",
    };
  if (lost === undefined)
    return {
      ...warning,
      object: named,
      message: "one of the two copies of an object's checksums is damaged",
      remedy: "no data is lost; get the object and put it again",
    };
  const object = { ...named, start: offset + lost.start, end: offset + lost.end };
  const message = "bytes of an object are unreadable or do not match their checksums";
  if (isCached)
    return {
      ...warning,
      object,
      message,
      remedy: "read the object: the cache fetches these bytes from its origin again",
    };
  return {
    ...warning,
    severity: "damage",
    object,
    message,
    remedy: "put the object again, or remove it; its other bytes can be read",
  };
}

function headsAndRanges(copy: MetadataCommitCopy): Iterable<ObjectTreeEntry> {
  return copy.items("objects", (key, value) =>
    key[0] === ObjectSection.object ? objectTreeEntry(key, value) : undefined,
  );
}

function identityOf(object: number, { offset, start }: ObjectExtent): string {
  return `${object}/${offset}/${start}`;
}
