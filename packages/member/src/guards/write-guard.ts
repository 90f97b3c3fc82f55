/*
 * A member that was cut off from its device verifies on the device that it is still a member before it writes again (B9).
 *
 * A fenced member's blocks belong to others, and it may be unable to reach a server that would tell it so. Its eviction is committed
 * before any block is released, and the cut lasts at least until then. So a reading that begins after the cut finds the eviction.
 *
 * A process that has not joined holds blocks only if it has won a term, and only a later server can have released those.
 *
 * A new connection may also lead through another client of the storage, which a cut of the recorded fence tag would miss.
 */
import { BTree } from "@holdfast/btree";
import {
  type BlockDevice,
  type Clock,
  DeviceError,
  deviceWith,
  type FenceAgent,
  type Logger,
  sleep,
} from "@holdfast/environment/internal";
import { type CommitRecord, findCurrentRecord, type QuorumRegion } from "@holdfast/quorum/internal";
import {
  ClosedError,
  MemberRecords,
  NodeStore,
  type SuperBlock,
  VolumeState,
} from "@holdfast/volume/internal";
import { BlockError } from "@holdfast/wire-format";
import { foreignVolume } from "./same-volume.ts";
import type { ServerLink } from "../link/server-link.ts";

/** The delay before an inconclusive read is retried. The device limits how long each write waits. */
const READ_AGAIN_MS = 100;

/** Readings without a result after which the wait is logged. A few are usual while a busy server reuses the blocks of its trees. */
const QUIET_READINGS = 10;

/** The ports and the local state of the member whose writes are guarded. */
export interface WriteGuardOptions {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly log: Logger;
  readonly superBlock: SuperBlock;
  readonly region: QuorumRegion;
  readonly rid: bigint;
  readonly fenceAgent?: Pick<FenceAgent, "checkTag">;
  readonly link: Pick<ServerLink, "hasJoined" | "term" | "failure" | "goneError" | "fail">;
  /** The last term that this process has won; 0 if none. */
  readonly wonTerm: bigint;
}

/** Wraps a device so that, after each interruption, its writes wait for {@link confirmEntitled}. A local device has no interruptions. */
export function withWriteGuard(device: BlockDevice, member: () => WriteGuardOptions): BlockDevice {
  if (device.isLocal) return device;
  const guard = (): Promise<void> => confirmEntitled(member());
  return deviceWith(device, {
    write: (offsetBytes, bytes, options) => device.write(offsetBytes, bytes, { ...options, guard }),
  });
}

/** Resolves if none of this process's blocks can have been released. Otherwise it ends the membership and rejects with the reason. */
async function confirmEntitled(options: WriteGuardOptions): Promise<void> {
  const { link, clock, log, rid, fenceAgent } = options;
  for (let readings = 1; ; readings += 1) {
    if (link.failure !== undefined) throw link.failure;
    const tagged = (await fenceAgent?.checkTag?.()) ?? "holds";
    if (tagged === "holds" && !link.hasJoined && options.wonTerm === 0n) return;
    const standing = tagged === "holds" ? await readStanding(options) : tagged;
    if (standing === "entitled") return;
    if (standing !== "unknown") {
      // For a leaving member, its removal is the expected result of its farewell, not a failure.
      if (!(standing instanceof ClosedError)) link.fail(standing);
      throw standing;
    }
    if (readings === QUIET_READINGS)
      log.warn(
        { event: "member.unconfirmed", rid },
        "writes wait until the device shows that this process is still a member",
      );
    await sleep(clock, READ_AGAIN_MS);
  }
}

async function readStanding(options: WriteGuardOptions): Promise<"entitled" | "unknown" | Error> {
  const { device, clock, superBlock, region, link, wonTerm } = options;
  try {
    const foreign = await foreignVolume(device, superBlock);
    if (foreign !== undefined) return foreign;
    const newest = await findCurrentRecord(region, { device, clock }, link.hasJoined ? link.term : wonTerm);
    if (newest.type !== "found") return "unknown";
    return (await isEntitled(options, newest.record)) ? "entitled" : link.goneError();
  } catch (error) {
    if (error instanceof DeviceError || error instanceof BlockError) return "unknown";
    throw error;
  }
}

async function isEntitled(
  { device, region, rid, link, wonTerm }: WriteGuardOptions,
  record: CommitRecord,
): Promise<boolean> {
  // A server keeps writing after the farewell of its own member.
  if (record.writer === rid) return true;
  if (!link.hasJoined) return record.term < wonTerm;
  const tree = new BTree(VolumeState.decode(record.payload).membersRoot, new NodeStore(device, region.fsid));
  return (await new MemberRecords(tree).living(rid)) !== undefined;
}
