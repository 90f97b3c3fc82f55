/*
 * The merge of rows that hold cuts (docs/internals/protocols/snapshots.md).
 *
 * A row stands for all versions of its key from `since` to `cut`. The earlier versions that a snapshot sees are in groups already.
 * Rows are modified in place, which is safe because a merge reads into its own buffers.
 */
import { copyBytes } from "@holdfast/environment/stable";
import type { ItemPosition, MergedCursor, SegmentRef } from "@holdfast/segment";
import { cutAt, setCutsAt, sinceAt } from "@holdfast/segment/stable";
import type { Key } from "@holdfast/wire-format";
import { compareBytes } from "@holdfast/wire-format/stable";
import type { CompactionJob, Written } from "../compaction-job.ts";
import { CompactionSpaceError } from "../errors.ts";
import { NewerKeys, chainSegments, mergeInputs } from "../inputs.ts";
import { LiveOutputs } from "../live-outputs.ts";
import { Pace } from "../pace.ts";
import type { CompactionPorts } from "../ports.ts";
import { ASIDE_LEVEL, groupCutOf } from "./aside.ts";
import { newestWithin } from "./bases.ts";
import type { CompactionJobPast } from "./compaction-job-past.ts";
import { Piles } from "./piles.ts";
import { RowBases } from "./row-bases.ts";
import { SideWriter } from "./side-writer.ts";

/** Runs one job that must preserve versions for snapshots. */
export class RowVersionMerge {
  readonly #job: CompactionJob;
  readonly #ports: CompactionPorts;
  readonly #pilesMax: number;
  readonly #pace: Pace;
  readonly #merged: MergedCursor;
  readonly #bases: RowBases;
  readonly #output: LiveOutputs;
  readonly #side: SideWriter;
  readonly #piles: Piles;

  constructor(job: CompactionJob, past: CompactionJobPast, ports: CompactionPorts) {
    this.#job = job;
    this.#ports = ports;
    this.#pilesMax = past.pilesMax;
    this.#pace = new Pace(ports);
    this.#merged = mergeInputs(job, ports);
    this.#bases = new RowBases(past);
    this.#output = new LiveOutputs(job, ports, this.#bases);
    this.#side = new SideWriter(job, ports, this.#output.grants);
    this.#piles = new Piles(this.#side);
  }

  /** Runs the merge. After a failure, no write is still in flight. */
  async run(): Promise<Written> {
    try {
      this.#pace.check();
      let stoppedAt: Key | undefined;
      if (this.#job.upperLevel === ASIDE_LEVEL) await this.#regroup();
      else stoppedAt = await this.#mergeLive();
      const outputs = await this.#output.finish();
      await this.#piles.writeAll();
      const aside = this.#piles.written;
      if (stoppedAt === undefined) return { outputs, aside };
      return { outputs, aside, stop: { key: stoppedAt, rests: await this.#copyRests(stoppedAt) } };
    } catch (error) {
      await this.#output.abandon();
      throw error;
    }
  }

  /** Each row of a group goes to the newest snapshot that still sees it (V6, V7). */
  async #regroup(): Promise<void> {
    const merged = this.#merged;
    const cut = Math.max(...this.#job.upper.map(groupCutOf));
    while (merged.nextSync() ?? (await merged.next())) {
      this.#bases.visit(merged.position);
      this.#setAside(merged.position, cut);
      while (this.#piles.isHeavy) await this.#piles.writeLargest();
      if (this.#pace.isDue()) await this.#pace.rest();
    }
  }

  /** Returns the first key that was not merged, if the job ends early. */
  async #mergeLive(): Promise<Key | undefined> {
    const [job, merged, output] = [this.#job, this.#merged, this.#output];
    const newer = new NewerKeys(job, this.#ports);
    while (merged.nextSync() ?? (await merged.next())) {
      const { position } = merged;
      if (this.#bases.visit(position)) await this.#piles.writeAll();
      if (merged.hiddenAt(1) !== undefined) {
        if (!this.#bases.isKnown || this.#piles.begunCount >= this.#pilesMax) {
          if (job.isRewrite) throw new CompactionSpaceError(job.id, job.outputs.length);
          return copyBytes(merged.key);
        }
        this.#replaceOlder(position);
        while (this.#piles.isHeavy) await this.#piles.writeLargest();
      }
      const isHidden = newer.tryHas(position) ?? (await newer.has(position));
      const row = isHidden ? this.#remainsUnder(position, newer.since) : position;
      if (row !== undefined && !output.add(row)) await output.addToNext(row);
      if (this.#pace.isDue()) await this.#pace.rest();
    }
    return undefined;
  }

  /** The newest row of a key takes the place of the others (V1). */
  #replaceOlder(newest: ItemPosition): void {
    let since = sinceAt(newest);
    for (let depth = 1; ; depth += 1) {
      const older = this.#merged.hiddenAt(depth);
      if (older === undefined) break;
      this.#setAside(older, since);
      since = Math.min(since, sinceAt(older));
    }
    setCutsAt(newest, { cut: cutAt(newest), since });
  }

  /** Saves a version that was replaced at the cut `until`, if a snapshot still sees it (V2). */
  #setAside(row: ItemPosition, until: number): void {
    const snapshot = newestWithin(this.#bases.snapshots, { since: cutAt(row), cut: until });
    if (snapshot !== undefined) this.#piles.add(snapshot, row);
  }

  /**
   * Returns what a rewrite keeps of a shadowed row: the row, a deletion, or nothing (V14). The newer row is not an
   * input, so its `since` cannot be lowered.
   */
  #remainsUnder(row: ItemPosition, until: number): ItemPosition | undefined {
    const { snapshots, all, isKnown } = this.#bases;
    const isSeen = newestWithin(snapshots, { since: cutAt(row), cut: until }) !== undefined;
    if (isSeen || !isKnown) return row;
    const span = { since: sinceAt(row), cut: Math.max(until, cutAt(row)) };
    if (newestWithin(all, span) === undefined) return undefined;
    // A base needs to know that the key had a version, but no reader needs the value.
    setCutsAt(row, span);
    return { ...row, valueLength: -1 };
  }

  /** Copies the rows from `key` on of each partly merged input, keeping its level and order. */
  async #copyRests(key: Key): Promise<SegmentRef[]> {
    const rests: SegmentRef[] = [];
    for (const input of [...this.#job.upper, ...this.#job.lower]) {
      const { first, last, level, order } = input;
      if (compareBytes(first, key) >= 0 || compareBytes(last, key) < 0) continue;
      const rows = chainSegments([input], { job: this.#job, ports: this.#ports }, { start: key, end: last });
      for (const ref of await this.#side.write(rows)) rests.push({ ...ref, level, order });
    }
    return rests;
  }
}
