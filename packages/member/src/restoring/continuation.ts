/* The pieces of a continuous backup are keyed by ids. So a restored volume can continue their chain only if it keeps those ids. */
import type { KeptObject } from "@holdfast/object-store";
import {
  type DatasetRecord,
  type IdCounters,
  PLAIN_DATASET,
  type ReservedId,
} from "@holdfast/volume/internal";
import type { SavedStore } from "../backup/backup-format.ts";

/** The moment from which a restored volume sends its next step. */
export interface Continuation {
  /** The hash of the address. */
  readonly target: string;
  readonly address: string;
  /** The number of the claim under which the volume is expected to send. */
  readonly claimNumber: number;
  readonly counters: IdCounters;
  /** Parents first. */
  readonly datasets: readonly DatasetRecord[];
  readonly stores: ReadonlyMap<
    bigint,
    { readonly state: SavedStore; readonly objects: readonly KeptObject[] }
  >;
}

const RANGE_IDS = 1n << 36n;
const RANGES_COUNT = 4096n;
/** A quarter of a range, so that an owner seldom reaches its second half, which makes the next claim skip thousands of ranges. */
const OFFSETS_COUNT = RANGE_IDS / 4n;
const IDS_END = 1n << 63n;

/**
 * Skips the ids that earlier owners may have given and not sent (X8). The skip itself is sent only with the next allocation, so several
 * restores may start from one `nextId`. Their claims lead them to different ranges, whatever their clocks show. Restores that
 * never make their claim expect the same one, so the time in microseconds selects the place within the range.
 */
export function firstIdOfClaim(
  nextId: bigint,
  claim: { readonly claimNumber: number; readonly wallMs: number },
): bigint {
  const firstFree = (nextId + RANGE_IDS / 2n) / RANGE_IDS + 1n;
  const skipped = (BigInt(claim.claimNumber) + RANGES_COUNT - (firstFree % RANGES_COUNT)) % RANGES_COUNT;
  const offset = (BigInt(Math.floor(claim.wallMs)) * 1000n) % OFFSETS_COUNT;
  const first = (firstFree + skipped) * RANGE_IDS + offset;
  return first < IDS_END ? first : IDS_END;
}

/** The empty datasets, stores and objects that the restore fills. */
export function reservedIds(
  { datasets, stores, claimNumber }: Continuation,
  wallMs: number,
): readonly ReservedId[] {
  const entries = datasets.map(({ id, parent, part, createdMs, ...former }): ReservedId => {
    // A replica skips ids when it is promoted.
    const nextId = former.isReceiving
      ? former.nextId
      : firstIdOfClaim(former.nextId, { claimNumber, wallMs });
    return { dataset: { ...PLAIN_DATASET, id, parent, part, createdMs, nextId, isPlaceholder: true } };
  });
  for (const [id, { state, objects }] of stores) {
    entries.push({ store: { ...state, id: Number(id) } });
    for (const { head } of objects) entries.push({ object: head });
  }
  return entries;
}

/** The ids of the objects, by the names of the store and of the object. */
export function objectIds({ stores }: Continuation): ReadonlyMap<string, ReadonlyMap<string, number>> {
  return new Map(
    Array.from(stores.values(), ({ state, objects }) => [
      state.name,
      new Map(objects.map(({ name, head }) => [name, head.id])),
    ]),
  );
}
