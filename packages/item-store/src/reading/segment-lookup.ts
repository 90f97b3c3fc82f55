/*
 * Looks keys up in the segments of a manifest.
 *
 * The newest source that has a key answers. Sequence numbers are not compared, because replicated rows have none.
 */
import {
  ConcatenatedCursor,
  type ItemCursor,
  KeyProbe,
  type OpenCursor,
  type SegmentReader,
  type SegmentRef,
  type TakeRows,
  concatenateCursors,
} from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { DamagedSegments, Witness } from "../damage/damaged-segments.ts";
import type { ManifestRefresh } from "../flushing/manifest-refresh.ts";
import type { ManifestView } from "@holdfast/compaction";
import { type IsMerged, OpenSegments, type OpenSegmentsOptions } from "./open-segments.ts";
import { type Lookup, UNKNOWN } from "../caching/read-cache.ts";

/** Cursors over the rows in memory that are newer than all segments. */
export type MemoryRows = (range: KeyRange) => readonly ItemCursor[];

/** The parameters of an ordered iteration over the rows of segments. */
export interface SegmentWalk {
  readonly range: KeyRange;
  readonly isReverse: boolean;
  /** True if the caller only counts the rows, so that few blocks are worth caching. */
  readonly isPassing?: boolean | undefined;
  readonly memory?: MemoryRows | undefined;
  /**
   * Told of each segment that the iteration reaches, so that it can refresh the manifest if the segment has many
   * deletions.
   */
  readonly renewal?: Pick<ManifestRefresh, "walked">;
}

/**
 * Tells a segment lookup not to put the block that it has read into the block cache. The caller caches the item
 * instead, which survives compaction. Copying the block would cost about as much as reading it again.
 */
const WITHOUT_BLOCK: TakeRows = () => true;

/** Reads from the segments of one store. */
export class SegmentLookup {
  readonly #readers: OpenSegments;
  readonly #probe: KeyProbe = new KeyProbe();

  constructor(options: OpenSegmentsOptions) {
    this.#readers = new OpenSegments(options);
  }

  /** Looks `key` up in `sources`, newest first, in the memory of this host; {@link UNKNOWN} if that takes a wait. */
  tryGet(key: Key, sources: readonly SegmentRef[]): Lookup {
    this.#probe.setChecked(key);
    for (const ref of sources) {
      const item = this.#readers.find(ref)?.tryRead(this.#probe, WITHOUT_BLOCK) ?? "unread";
      if (item === "unread") return UNKNOWN;
      if (item !== "absent") return item.value;
    }
    return undefined;
  }

  /**
   * Looks `key` up in the segments of a view, newest first.
   *
   * @param isMerged - Asked before a stale segment is examined for damage, which reads all of it.
   * @throws {@link StaleSegmentError} `ERR_HOLDFAST_SEGMENT_STALE` when the manifest is out of date.
   */
  async get(
    key: Key,
    view: ManifestView,
    memory?: MemoryRows,
    isMerged?: IsMerged,
  ): Promise<Uint8Array | undefined> {
    for (const ref of view.sourcesFor(key)) {
      let reader: SegmentReader | undefined;
      try {
        reader = this.#readers.find(ref) ?? (await this.#readers.open(ref, isMerged));
        const known = reader.tryRead(this.#probe.set(key), WITHOUT_BLOCK);
        if (known === "absent") continue;
        const item = known === "unread" ? await reader.load(key) : known;
        if (item !== undefined) return item.value;
      } catch (error) {
        if (await isMerged?.(ref, error)) throw error;
        const range = { start: key, end: key };
        const pass = this.#passFor(ref, view, { range, memory, isLookup: true });
        // A point lookup reads one block of the segment. If that block is undamaged, the error has another cause, and
        // is rethrown.
        if ((await pass(reader?.blocksIn(range, 0)[0], error)) !== undefined) throw error;
      }
    }
    return undefined;
  }

  /**
   * Cursors, newest source first: one for each source of level 0, one for each deeper level. Segments are opened when
   * they are reached.
   * @param cursors - Cursors over newer rows, to which the result is appended.
   */
  cursors(view: ManifestView, walk: SegmentWalk, cursors: ItemCursor[] = []): readonly ItemCursor[] {
    const runs = view.walksIn(walk.range, walk.isReverse);
    const open = (ref: SegmentRef): ReturnType<OpenCursor> => this.#cursorOf(ref, view, walk);
    for (const run of runs) cursors.push(new ConcatenatedCursor(run, open));
    return cursors;
  }

  /** The open segments, which readers of snapshots share. */
  get readers(): OpenSegments {
    return this.#readers;
  }

  /** Drops the cached reader of one segment, or of all. */
  forget(segment?: bigint): void {
    if (segment === undefined) this.#readers.closeAll();
    else this.#readers.close(segment);
  }

  #cursorOf(ref: SegmentRef, view: ManifestView, walk: SegmentWalk): ReturnType<OpenCursor> {
    const { range, isReverse, isPassing, renewal } = walk;
    renewal?.walked(ref);
    let made: ReturnType<DamagedSegments["passFor"]> | undefined;
    const pass: NonNullable<typeof made> = (number, error) =>
      (made ??= this.#passFor(ref, view, walk))(number, error);
    return (
      this.#readers.find(ref)?.walk({ range, isReverse, isPassing, pass }) ??
      this.#readers.open(ref).then(
        (reader) => reader.walk({ range, isReverse, isPassing, pass }),
        (error: unknown) => pass(undefined, error).then(() => concatenateCursors([])),
      )
    );
  }

  /**
   * Creates the handler that decides whether a read may skip a damaged part of a segment. A scan may rely on a row in
   * memory or in a newer segment to supersede a lost one. A point lookup may not: it has already searched those, and
   * would miss a row written since.
   */
  #passFor(
    ref: SegmentRef,
    view: ManifestView,
    {
      range,
      memory,
      isLookup = false,
    }: Pick<SegmentWalk, "range" | "memory"> & { readonly isLookup?: boolean },
  ): ReturnType<DamagedSegments["passFor"]> {
    const witnessesIn = (gap: KeyRange): readonly Witness[] => {
      const newer = sourcesBefore(ref, view.sourcesIn(gap));
      return [
        ...(memory?.(gap) ?? []).map((rows) => () => rows),
        ...newer.map((other) => () => this.#readers.readableRows(other, gap)),
      ].map((open) => ({ open, replaces: () => !isLookup }));
    };
    return this.#readers.damage.passFor({ ref, range, witnessesIn });
  }
}

/** The segments that come before `ref` among `sources`; none if it is not among them. */
export function sourcesBefore(ref: SegmentRef, sources: readonly SegmentRef[]): readonly SegmentRef[] {
  const place = sources.findIndex(({ id }) => id === ref.id);
  return place < 0 ? [] : sources.slice(0, place);
}
