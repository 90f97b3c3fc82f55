/*
 * Gives the reader of a snapshot a manifest in which that snapshot is complete.
 *
 * A manifest is complete from the commit that records the snapshot's last item until the commit that destroys the snapshot. So a view is
 * used only if the server still knew the snapshot after that view was fetched. The same holds for the earlier base of changes, whose
 * deletions go with it. Such a view stays correct forever: segments never change, and one whose space was used again fails its checksum.
 * That is why a reader needs neither a lock nor a lease.
 */
import type { ManifestView } from "@holdfast/compaction";
import { cancellable, checkLive, type Clock } from "@holdfast/environment/internal";
import { StaleSegmentError } from "@holdfast/segment";
import { ManifestDamagedError } from "../errors/store-errors.ts";
import type { Lifetimes } from "../lifetimes/lifetimes.ts";
import type { ScanPace } from "../scans/scan-pace.ts";
import { unknownBase } from "./arguments.ts";
import { SnapshotError } from "../errors/past-errors.ts";
import type { PastItems } from "./past-items.ts";
import type { OpenedBase, PastPorts, WantedBase } from "../ports/past-ports.ts";

/** A reader asks the server again after this time, to notice that its snapshot was destroyed. Right results do not depend on it. */
const RECHECK_MS = 1000;

/** The maximum number of manifests that one read tries after stale segments, before it fails with a retryable error. */
const STALE_READS_MAX = 32;

/** The dependencies that all snapshot readers of one store share. */
export interface PastSources {
  readonly ports: PastPorts;
  readonly items: PastItems;
  readonly lifetimes: Lifetimes;
  readonly clock: Clock;
  readonly pace: ScanPace;
  /** Throws if the store has ended. */
  readonly check: () => void;
  /** Rises when this process has destroyed a snapshot or a bookmark, so that its own readers notice at once. */
  destroyedCount: number;
}

/** A manifest, and the cuts that can be read in it. */
export interface CheckedView {
  readonly view: ManifestView;
  readonly version: bigint;
  readonly from: number | undefined;
  readonly to: number;
}

/**
 * Reads one snapshot, or the changes up to it. The names are resolved at first use, and stay bound to those snapshots
 * or bookmarks.
 */
export class Reading {
  readonly sources: PastSources;
  readonly #to: WantedBase;
  readonly #from: WantedBase | undefined;
  readonly #first: Map<WantedBase, OpenedBase> = new Map();
  #current:
    | { readonly checked: CheckedView; readonly untilMs: number; readonly destroyedCount: number }
    | undefined;
  #renewing: Promise<void> | undefined;

  constructor(
    sources: PastSources,
    { from, to }: { readonly from?: WantedBase | undefined; readonly to: WantedBase },
  ) {
    this.sources = sources;
    this.#from = from;
    this.#to = to;
  }

  /** The GUID of the snapshot, after the first read. */
  get guid(): string | undefined {
    return this.#first.get(this.#to)?.guid;
  }

  /** Runs `read`, and again with a newer view each time that it meets a stale segment. */
  async attempt<T>(read: (checked: CheckedView) => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const staleVersions: bigint[] = [];
    for (;;) {
      const checked = await this.#view(signal);
      try {
        return await read(checked);
      } catch (error) {
        this.sources.check();
        if (!(error instanceof StaleSegmentError) || staleVersions.length >= STALE_READS_MAX) throw error;
        // Only three failures in a row on one manifest mean damage. The first may come from an older cursor, and the
        // second view may have been requested before that failure.
        if (staleVersions.at(-2) === checked.version)
          throw new ManifestDamagedError({ version: checked.version }, { cause: error });
        staleVersions.push(checked.version);
        this.sources.items.forget(error.facts.segment);
        if (this.#current?.checked === checked) this.#current = undefined;
      }
    }
  }

  /** Yields to the event loop. Rejects if the signal has aborted or the store has ended. */
  async pause(signal: AbortSignal | undefined): Promise<void> {
    await this.sources.clock.yield();
    this.#check(signal);
  }

  async #view(signal: AbortSignal | undefined): Promise<CheckedView> {
    const { sources } = this;
    const [calledMs, { destroyedCount }] = [sources.clock.now(), sources];
    for (;;) {
      this.#check(signal);
      const current = this.#current;
      if (current !== undefined && calledMs < current.untilMs && destroyedCount <= current.destroyedCount)
        return current.checked;
      this.#renewing ??= this.#renew().finally(() => {
        this.#renewing = undefined;
      });
      await cancellable(this.#renewing, signal, "the read");
    }
  }

  async #renew(): Promise<void> {
    const { ports, clock, destroyedCount } = this.sources;
    const [to, from] = await this.#openBoth();
    const { version, view } = await ports.manifest(to.manifestVersion);
    if (version !== this.#current?.checked.version) await this.#openBoth();
    const checked = { version, view, from: from?.cut, to: to.cut };
    this.#current = { checked, untilMs: clock.now() + RECHECK_MS, destroyedCount };
  }

  async #openBoth(): Promise<readonly [OpenedBase, OpenedBase?]> {
    const to = await this.#open(this.#to);
    if (this.#from === undefined) return [to];
    const from = await this.#open(this.#from);
    if (from.cut > to.cut)
      throw new SnapshotError(
        "ERR_HOLDFAST_SNAPSHOT_ORDER",
        factsOf(this.#from),
        `it is newer than "${this.#to.name}"; name the older one first`,
      );
    return [to, from];
  }

  async #open(wanted: WantedBase): Promise<OpenedBase> {
    const first = this.#first.get(wanted);
    const found = await this.sources.ports.open({ ...wanted, guid: first?.guid ?? wanted.guid });
    // A snapshot that was destroyed and received again has its old GUID, but another cut.
    if (first !== undefined && found?.cut !== first.cut)
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", factsOf(wanted));
    if (found === undefined) throw unknownBase(wanted);
    this.#first.set(wanted, found);
    return found;
  }

  #check(signal: AbortSignal | undefined): void {
    checkLive(signal, "the read");
    this.sources.check();
  }
}

function factsOf({ dataset, kind, name }: WantedBase): SnapshotError["facts"] {
  return { dataset: dataset.name, name: kind === "bookmark" ? `#${name}` : name };
}
