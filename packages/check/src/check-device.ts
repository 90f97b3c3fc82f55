/*
 * Checks a volume by reading its device. It writes nothing and needs no member, so one procedure serves a volume that is closed, crashed,
 * read-only or busy.
 */
import { blocksOf } from "@holdfast/compaction/internal";
import {
  type BlockDevice,
  checkFunction,
  checkLive,
  checkSignal,
  type Clock,
  HoldfastError,
  type OptionChecks,
  optionsOf,
} from "@holdfast/environment/internal";
import { readSuper, truncationOf, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { CheckRun, RESTORE } from "./check-run.ts";
import { MetadataCommitFollower } from "./metadata-commit-follower.ts";
import { MemoryShelf, type NodeShelf } from "./node-shelf.ts";
import { checkSupers, checkTerms, termBlocksOf } from "./parts/fixed-blocks.ts";
import { checkJournals, journalBlocksOf } from "./parts/journals.ts";
import { listSegments } from "./parts/listed-segments.ts";
import { checkObjects, objectBlocksOf } from "./parts/objects.ts";
import { checkSegments } from "./parts/segments.ts";
import { checkTrees } from "./parts/trees.ts";
import type { CheckOptions, CheckReport, Finding } from "./report.ts";

/** The external services that a check depends on. */
export interface CheckPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
  /** Stores the check's copy of the trees. By default the copy is kept in memory. */
  readonly shelf?: NodeShelf;
}

const CHECK_OPTIONS: OptionChecks<CheckOptions> = { onProgress: checkFunction, signal: checkSignal };

/** A disk that seems too short has most likely been enlarged by another host. */
const RESCAN =
  "rescan the disk on this host, and check again; the data is lost only if the disk is as short on every host";

/** Damage behind which nothing can be found. */
const DEAD_ENDS: ReadonlyMap<string, Finding["part"]> = new Map([
  ["ERR_HOLDFAST_SUPER_CORRUPT", "super"],
  ["ERR_HOLDFAST_RECORD_CORRUPT", "terms"],
  ["ERR_HOLDFAST_VOLUME_TRUNCATED", "device"],
]);

/**
 * Checks all data that is reachable from the newest commit. Damage is listed in the report, and does not cause the call to reject.
 *
 * @throws {@link VolumeError} when the device holds no volume of a known format; {@link DeviceError} when it fails as a whole;
 *   {@link CancelledError}; `ERR_HOLDFAST_CHECK_OUTRUN`.
 */
export async function checkDevice(ports: CheckPorts, given?: CheckOptions): Promise<CheckReport> {
  const options = optionsOf(given, CHECK_OPTIONS);
  checkLive(options.signal, "the check");
  const run = new CheckRun(ports, options);
  try {
    await checkParts(run, ports.shelf ?? new MemoryShelf());
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    const part = DEAD_ENDS.get(error.code);
    if (part === undefined) throw error;
    run.isComplete = false;
    const remedy = part === "device" && ports.device.isAttached === true ? RESCAN : RESTORE;
    run.find({ severity: "damage", part, message: error.message, remedy });
  }
  return run.report;
}

async function checkParts(run: CheckRun, shelf: NodeShelf): Promise<void> {
  const { superBlock } = await readSuper(run.device, VOLUME_FORMAT_HASH);
  const { fsid } = superBlock;
  const follower = new MetadataCommitFollower(run, superBlock, shelf);
  const copy = await follower.newest();
  const truncation = await truncationOf(run.device, copy.commit.layout);
  if (truncation !== undefined) throw truncation;
  const segments = [...(await listSegments(run, copy)).values()];
  run.expect(
    journalBlocksOf(copy) +
      blocksOf(segments.map(({ ref }) => ref)) +
      objectBlocksOf(copy) +
      termBlocksOf(copy.commit),
  );
  // What members replace soonest comes first.
  await checkJournals(run, copy, follower);
  await checkSegments(run, { fsid, segments }, follower);
  await checkObjects(run, copy, follower);
  await checkTrees(run, copy);
  await checkTerms(run, copy.commit);
  await checkSupers(run, await readSuper(run.device, VOLUME_FORMAT_HASH, fsid), copy.commit);
}
