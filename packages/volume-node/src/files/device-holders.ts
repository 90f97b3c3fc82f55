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
import { devicePath, type OpenedBlockDevice, openBlockDevice } from "@holdfast/block-device/internal";
import { Mutex, type Processes, type ProcessIdentity, unlessError } from "@holdfast/environment/internal";
import { DeviceComparison, type SuperBlock } from "@holdfast/volume/internal";
import { nodeClock, nodeRandom, openFilesOf } from "@holdfast/platform-node/internal";
import { holdsFile } from "./held-files.ts";

/** Serialises inspections. Each takes many system calls and descriptors, in the thread pool that all device requests share. */
const looks = new Mutex();

/** The processes of this host. A process that cannot reach the device also counts as gone. */
export function processesBeside(
  device: OpenedBlockDevice,
  superBlock: SuperBlock,
  processes: Processes,
): Processes {
  const comparison = new DeviceComparison(device, superBlock, nodeRandom);
  const patience = new QueryTimes();
  const ownPath = devicePath(device.url);
  return {
    own: processes.own,
    hasGuard: processes.hasGuard,
    activityOf: processes.activityOf,
    hasExited: (process, rid) => processes.isGone(process, rid),
    isGone: async (process, rid) => {
      if (await processes.isGone(process, rid)) return true;
      if (!patience.isOver(process, nodeClock.now())) return false;
      return looks.run(async () => {
        // The usual case: a member of this very volume.
        if (ownPath !== undefined && (await holdsFile(process, ownPath))) return false;
        return await isClosedIn(process, device, comparison);
      });
    },
  };
}

/** Members that have the volume open reconnect soon after a change of server. Their processes are not inspected before this time. */
const PATIENCE_MS = 150;

/** The wait starts again for a process that was not queried for this long. */
const FORGET_MS = 30_000;

/** The most processes that are tracked. A volume has fewer members. */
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

async function isClosedIn(
  process: ProcessIdentity,
  device: OpenedBlockDevice,
  comparison: DeviceComparison,
): Promise<boolean> {
  const paths = await openFilesOf(process);
  if (paths === undefined) return false;
  const opened: OpenedBlockDevice[] = [];
  try {
    for (const path of paths) {
      // The descriptor may have been closed meanwhile.
      const facts = await unlessError(stat(path, { bigint: true }), "ENOENT");
      if (facts === undefined || !canHold(facts, device)) continue;
      const other = await openBlockDevice(path, { readOnly: true });
      opened.push(other);
      if (other.identity === device.identity) return false;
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
