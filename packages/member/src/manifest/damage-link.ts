/* A member's requests about damaged segments. Servers keep damage in memory only, so each new one is told again. */
import { type ManifestView, segmentsOf } from "@holdfast/compaction/internal";
import { Mutex } from "@holdfast/environment";
import type { SegmentRef } from "@holdfast/segment";
import {
  DamageCommand,
  DamagedObjectReport,
  DamageRequest,
  JournalReply,
  JournalRequest,
  RepairReply,
  SegmentLoss,
  SpacePart,
} from "@holdfast/volume/internal";
import type { ManifestFollower } from "./manifest-follower.ts";
import type { ServerLink } from "../link/server-link.ts";

/** The most reports that are remembered for the next server. */
const REPORTS_MAX = 256;

/** Reports damage, and has it examined and repaired. */
export class DamageLink {
  readonly #link: Pick<ServerLink, "request" | "call" | "failure">;
  readonly #manifest: ManifestFollower;
  readonly #reported: Set<bigint> = new Set();
  readonly #objects: Map<number, DamagedObjectReport> = new Map();
  /** Serialises listings, because the server keeps only one for each member. */
  readonly #listing: Mutex = new Mutex();

  constructor(link: Pick<ServerLink, "request" | "call" | "failure">, manifest: ManifestFollower) {
    this.#link = link;
    this.#manifest = manifest;
  }

  /** Reports a corrupt segment to the server, without waiting for the answer. */
  report(segment: bigint): void {
    this.#reported.add(segment);
    for (const oldest of this.#reported) if (this.#reported.size > REPORTS_MAX) this.#reported.delete(oldest);
    if (this.#link.failure === undefined)
      this.#link.call(DamageCommand.report, DamageRequest.encode({ segment }), () => {});
  }

  /** Reports the segments that contain these blocks. */
  async reportAt(blocks: readonly number[]): Promise<void> {
    for (const segment of await this.segmentsAt(blocks)) if (segment !== undefined) this.report(segment);
  }

  /** Reports a damaged object. */
  reportObject(report: DamagedObjectReport): void {
    this.#objects.set(report.object, report);
    for (const oldest of this.#objects.keys())
      if (this.#objects.size > REPORTS_MAX) this.#objects.delete(oldest);
    if (this.#link.failure === undefined)
      this.#link.call(DamageCommand.reportObject, DamagedObjectReport.encode(report), () => {});
  }

  /** Tells a new server of the reported objects, and of the reported segments that are still in use. */
  meet(): void {
    for (const report of this.#objects.values()) this.reportObject(report);
    if (this.#reported.size === 0) return;
    const listed = new Set(segmentsOf(this.#manifest.current.view).map(({ id }) => id));
    for (const segment of this.#reported)
      if (listed.has(segment)) this.report(segment);
      else this.#reported.delete(segment);
  }

  async newestView(): Promise<ManifestView> {
    await this.#manifest.refresh();
    return this.#manifest.current.view;
  }

  /** For each block, the segment of a dataset or a snapshot that has it. */
  async segmentsAt(blocks: readonly number[]): Promise<readonly (bigint | undefined)[]> {
    return segmentsWith(await this.newestView(), blocks);
  }

  /** True if any segment has this block, also one of an unfinished receive. */
  async isInSegment(block: number): Promise<boolean> {
    return isInAnySegment(await this.newestView(), block);
  }

  /** Lists the items that repairing a segment would lose. Undefined if the segment is intact or gone. */
  examine(segment: bigint, signal?: AbortSignal): Promise<SegmentLoss | undefined> {
    return this.#listing.run(async () => {
      let whole = new Uint8Array(0);
      for (let offset = 0; ;) {
        const request = DamageRequest.encode({ segment, offset });
        const { lengthBytes, bytes } = SpacePart.decode(
          await this.#link.request(DamageCommand.examine, request, signal),
        );
        if (offset === 0 && lengthBytes === 0) return undefined;
        if (offset === 0) whole = new Uint8Array(lengthBytes);
        // A different length means that the server has changed and lacks the listing, so start again.
        const isSame = lengthBytes === whole.length;
        if (isSame) whole.set(bytes, offset);
        offset = isSame ? offset + bytes.length : 0;
        if (offset === whole.length) return SegmentLoss.decode(whole);
      }
    });
  }

  /** Repairs a segment, accepting the loss that {@link examine} has listed. Resolves with the reason if the segment stays damaged. */
  async repair(segment: bigint, { rowCount, mark }: SegmentLoss): Promise<string | undefined> {
    const request = DamageRequest.encode({ segment, rowCount, mark });
    const { problem } = RepairReply.decode(await this.#link.request(DamageCommand.repair, request));
    await this.#manifest.refresh();
    return problem;
  }

  /** Accepts the loss of a journal, and tells whether its replay is still to come. */
  async giveUpJournal(request: JournalRequest, signal?: AbortSignal): Promise<JournalReply> {
    const body = JournalRequest.encode(request);
    return JournalReply.decode(await this.#link.request(DamageCommand.giveUpJournal, body, signal));
  }
}

/** See {@link DamageLink.segmentsAt}. */
export function segmentsWith(view: ManifestView, blocks: readonly number[]): readonly (bigint | undefined)[] {
  const segments = segmentsOf(view);
  return blocks.map((block) => segments.find((ref) => hasBlock(ref, block))?.id);
}

/** See {@link DamageLink.isInSegment}. */
export function isInAnySegment(view: ManifestView, block: number): boolean {
  const staged = [...view.staged.values()].flatMap((run) => run.slice(0));
  return [...segmentsOf(view), ...staged].some((ref) => hasBlock(ref, block));
}

/** True if a block of the device lies in this segment. */
export function hasBlock({ extent }: SegmentRef, block: number): boolean {
  return extent.start <= block && block < Number(extent.start) + extent.lengthBlocks;
}
