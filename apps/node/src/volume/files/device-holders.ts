/*
 * Detects live members that cannot write to this device, because they do not have it open.
 *
 * The members of a copied volume are recorded on its copy too. Their processes live and have the original open, so their blocks on the
 * copy would stay in quarantine until they end. A member keeps its device open until its last write is done. This process therefore
 * writes to its own device, and looks for that write in the files that a member's process has open. If none shows it, that member can
 * never write here, by any path or layer of devices.
 */
import type { BigIntStats } from "node:fs";
import { stat } from "node:fs/promises";
import { type OpenedBlockDevice, openBlockDevice } from "@holdfast/block-device";
import { Mutex, type ProcessIdentity, type Processes } from "@holdfast/environment";
import { isSameFile } from "@holdfast/host/internal";
import { DeviceComparison, type SuperBlock } from "@holdfast/volume/internal";
import { nodeClock, nodeRandom, openFilesOf } from "@holdfast/platform-node/internal";
import { unlessCode } from "../unless-code.ts";

/** The processes of this host. A process that cannot reach the device also counts as gone. */
export function processesBeside(
  device: OpenedBlockDevice,
  superBlock: SuperBlock,
  processes: Processes,
): Processes {
  const comparison = new DeviceComparison(device, superBlock, nodeRandom);
  const patience = new QueryTimes();
  // Each inspection takes many system calls, in threads that the device's requests need too.
  const looks = new Mutex();
  const holdings: Holdings = new Map();
  return {
    own: processes.own,
    hasGuard: processes.hasGuard,
    activityOf: processes.activityOf,
    hasExited: (process, rid) => processes.isGone(process, rid),
    isGone: async (process, rid) => {
      if (await processes.isGone(process, rid)) return true;
      if (!patience.isOver(process, nodeClock.now())) return false;
      if (await isStillHeld(holdings.get(process.pid))) return false;
      return looks.run(() => isClosedIn(process, device, { comparison, holdings }));
    },
  };
}

/** Members that have the volume open reconnect soon after a change of server. Their processes are not inspected before this time. */
const PATIENCE_MS = 150;

/** The wait starts again for a process that was not queried for this long. */
const FORGET_MS = 30_000;

/** More than a volume has members. */
const PROCESSES_MAX = 2048;

/** Records when each process was first queried. */
class QueryTimes {
  readonly #asked: Map<string, { readonly firstMs: number; lastMs: number }> = new Map();

  isOver({ pid, startTime }: ProcessIdentity, nowMs: number): boolean {
    const name = `${pid}/${startTime}`;
    const known = this.#asked.get(name);
    if (known !== undefined && nowMs - known.lastMs < FORGET_MS) {
      known.lastMs = nowMs;
      return nowMs - known.firstMs >= PATIENCE_MS;
    }
    if (this.#asked.size >= PROCESSES_MAX) this.#asked.clear();
    this.#asked.set(name, { firstMs: nowMs, lastMs: nowMs });
    return false;
  }
}

/** The descriptor through which a process had this device open at the last inspection. */
interface Holding {
  readonly path: string;
  readonly facts: BigIntStats;
}

/** By process id. */
type Holdings = Map<number, Holding>;

/** One system call instead of a full inspection, which a busy server would repeat for each member that is late. */
async function isStillHeld(holding: Holding | undefined): Promise<boolean> {
  if (holding === undefined) return false;
  // If the descriptor cannot be seen, the full inspection decides.
  const now = await stat(holding.path, { bigint: true }).catch(() => undefined);
  return now !== undefined && isSameFile(now, holding.facts);
}

async function isClosedIn(
  process: ProcessIdentity,
  device: OpenedBlockDevice,
  { comparison, holdings }: { readonly comparison: DeviceComparison; readonly holdings: Holdings },
): Promise<boolean> {
  holdings.delete(process.pid);
  const paths = await openFilesOf(process);
  if (paths === undefined) return false;
  const opened: OpenedBlockDevice[] = [];
  try {
    for (const path of paths) {
      // It may have been closed meanwhile.
      const facts = await unlessCode(stat(path, { bigint: true }), "ENOENT");
      if (facts === undefined || !canHold(facts, device)) continue;
      const other = await openBlockDevice(path, { isReadOnly: true });
      opened.push(other);
      // The usual case: a member of this very volume.
      if (other.identity !== device.identity) continue;
      if (holdings.size >= PROCESSES_MAX) holdings.clear();
      holdings.set(process.pid, { path, facts });
      return false;
    }
    return await comparison.isNoneOf(opened);
  } catch {
    // A file that cannot be inspected may be this device.
    return false;
  } finally {
    await Promise.all(opened.map((other) => other.close()));
  }
}

/** A block device may map to anything. A file that is shorter than the volume cannot hold it. */
function canHold(facts: BigIntStats, { sizeBytes }: OpenedBlockDevice): boolean {
  return facts.isBlockDevice() || (facts.isFile() && facts.size >= sizeBytes);
}
