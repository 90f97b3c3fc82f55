/*
 * Tracks the segments that a store's long scans read, so that the server reuses their blocks last (spares them). The
 * server is told all of them whenever they change (W8 in docs/internals/protocols/scans.md).
 */
import { type Cancel, cancellable, visible, warnProgrammer } from "@holdfast/environment/internal";
import type { SegmentRef } from "@holdfast/segment";
import { compareBytes, type KeyRange, rangesOverlap } from "@holdfast/wire-format/internal";
import { hullOf } from "../keys/key-ranges.ts";
import type { ManifestView } from "@holdfast/compaction";
import type { StorePorts } from "../ports/item-store-ports.ts";

/**
 * Segments stay spared for this time after their last scan, so that scans in direct succession cost one message. It must
 * be far shorter than a merge: a member is not told of merges, and a folder grows rather than reuse spared blocks (W28).
 */
const LINGER_MS = 10;

/** Limit of the remembered warnings. There is one for each source line, and generated code may have any number of lines. */
const WARNINGS_MAX = 100;

/**
 * The most blocks that all scans together may keep from being reused: 128 MiB plus twice `itemBlocks`, the peak size of
 * all items. One scan holds at most the items' size at its start, but a program may abandon any number of scans.
 */
export function sparedBlocksMax(itemBlocks: number): number {
  return 32_768 + 2 * itemBlocks;
}

/** Segments that are spared until `release` is called. */
export interface SparedHold {
  /** False if the blocks of one of the segments may already have been reused. */
  readonly isWhole: boolean;
  readonly release: Cancel;
}

interface Entry {
  readonly view: ManifestView;
  readonly range: KeyRange;
  readonly refs: readonly SegmentRef[];
  isWhole: Promise<boolean>;
  /** The unfinished scans, each with the line of the program that has begun it. */
  readonly users: Set<{ readonly line: string | undefined }>;
}

type Ports = Pick<StorePorts, "clock" | "manifest" | "spareBlocks">;

/** Releases the segments of garbage-collected scans, because an abandoned generator never runs its `finally`. */
const ABANDONED = new FinalizationRegistry<Cancel>((release) => release());

/** The spared segments of one store. */
export class SparedSegments {
  readonly #ports: Ports;
  readonly #entries: Set<Entry> = new Set();
  #cancelSweep: Cancel | undefined;
  #isClosed = false;
  readonly #warnedLines: Set<string | undefined> = new Set();

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /**
   * Asks the server to postpone reusing the segments that `reader.view` lists in `range`, until the hold is released or
   * the reader is garbage-collected.
   */
  async hold(
    reader: { readonly view: ManifestView },
    range: KeyRange,
    signal: AbortSignal | undefined,
    line?: string,
  ): Promise<SparedHold> {
    const entry = this.#entryFor(reader.view, range);
    const release = this.#use(entry, line);
    ABANDONED.register(reader, release);
    try {
      return { isWhole: await cancellable(entry.isWhole, signal, "the scan"), release };
    } catch (error) {
      release();
      throw error;
    }
  }

  /**
   * Stops telling the server which segments this member's scans still read. The server forgets them when the member
   * leaves.
   */
  close(): void {
    this.#isClosed = true;
    this.#cancelSweep?.();
  }

  #entryFor(view: ManifestView, wanted: KeyRange): Entry {
    let range = wanted;
    for (const entry of this.#entries) {
      if (entry.view !== view || !rangesOverlap(entry.range, wanted)) continue;
      const { start, end } = entry.range;
      if (compareBytes(start, wanted.start) <= 0 && compareBytes(wanted.end, end) <= 0) return entry;
      // The range to protect is widened to include overlapping protected ranges, so that scans with ever new start keys
      // soon find one that covers them.
      range = hullOf(range, entry.range);
    }
    const refs = view.sourcesIn(range);
    const entry: Entry = { view, range, refs, isWhole: Promise.resolve(true), users: new Set() };
    this.#entries.add(entry);
    if (refs.length === 0) return entry;
    this.#dropExcess();
    entry.isWhole = this.#announce(entry);
    return entry;
  }

  /**
   * Stops protecting the segments of the oldest scans once too many blocks are protected, so that abandoned scans do
   * not crowd out new ones.
   */
  #dropExcess(): void {
    const entries = [...this.#entries];
    const itemBlocks = entries.reduce((most, { view }) => Math.max(most, view.blocks), 0);
    const ids = new Set<bigint>();
    let blocks = 0;
    for (const entry of entries.reverse()) {
      const added = entry.refs.filter(({ id }) => !ids.has(id));
      const addedBlocks = added.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
      if (blocks + addedBlocks <= sparedBlocksMax(itemBlocks)) {
        blocks += addedBlocks;
        for (const { id } of added) ids.add(id);
      } else {
        this.#entries.delete(entry);
        for (const { line } of entry.users) this.#warn(line);
      }
    }
  }

  #warn(line: string | undefined): void {
    if (this.#warnedLines.has(line) || this.#warnedLines.size === WARNINGS_MAX) return;
    this.#warnedLines.add(line);
    const scan = line === undefined ? "a scan" : `the scan at ${line}`;
    warnProgrammer(
      "scan.forgotten",
      visible(
        `${scan} is still open, and open scans hold too much space, so writes may now take its part and make it fail. Read each scan to its end, or call its return()`,
      ),
    );
  }

  async #announce(entry: Entry): Promise<boolean> {
    try {
      await this.#send();
    } catch (error) {
      this.#entries.delete(entry);
      throw error;
    }
    const { view } = this.#ports.manifest();
    if (view === entry.view) return true;
    const listed = new Set(view.sourcesIn(entry.range).map(({ id }) => id));
    return entry.refs.every(({ id }) => listed.has(id));
  }

  async #send(): Promise<void> {
    const refs = new Set([...this.#entries].flatMap((entry) => entry.refs));
    await this.#ports.spareBlocks?.(Array.from(refs, ({ extent }) => extent));
  }

  /**
   * Registers a scan as a user of spared segments, and returns an idempotent function that releases them. That function
   * must not refer to the scan's reader, which could then never be garbage-collected.
   */
  #use({ users }: Entry, line: string | undefined): Cancel {
    const user = { line };
    users.add(user);
    return () => {
      if (users.delete(user)) this.#sweepSoon();
    };
  }

  #sweepSoon(): void {
    const { clock } = this.#ports;
    if (!this.#isClosed) this.#cancelSweep ??= clock.at(clock.now() + LINGER_MS, () => this.#sweep());
  }

  #sweep(): void {
    this.#cancelSweep = undefined;
    const unused = [...this.#entries].filter(({ users }) => users.size === 0);
    for (const entry of unused) this.#entries.delete(entry);
    if (unused.every(({ refs }) => refs.length === 0)) return;
    // Telling the server which segments to protect fails if the membership has ended, or the manifest cannot be read.
    // The next call that needs either gets the error.
    this.#send().catch(() => {});
  }
}
