/*
 * Rewrites the volume of a folder: its content is copied into a draft, which then takes its name. That happens also if the draft is no
 * smaller, because only a new file is free of deleted data.
 *
 * Until that rename the volume is as it was, so a kill loses nothing. No write of another process is lost either: this process makes the
 * draft and then finds no other user, and each later member removes the draft before it writes (files/drafts.ts).
 */
import type { Stats } from "node:fs";
import { chmod, chown, lstat, mkdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { devicePath, isOnNetwork, openBlockDevice } from "@holdfast/block-device/internal";
import { BLOCK_BYTES, checkLive, sleep } from "@holdfast/environment/internal";
import { rename, rm } from "@holdfast/host/internal";
import { type Member, VolumeCopy } from "@holdfast/member/internal";
import { locationOf } from "@holdfast/monitoring";
import { nodeClock } from "@holdfast/platform-node";
import { UsageError } from "@holdfast/text";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { newDraftPath } from "../files/drafts.ts";
import { statOf, syncFolder } from "../files/folders.ts";
import { InUseError } from "../files/in-use-error.ts";
import { handOver, unlessImpossible } from "../files/ownership.ts";
import { findUser } from "../files/volume-users.ts";
import { capPathOf, readCap } from "../growing/size-cap.ts";
import type { OpeningPlan } from "../opening/plan.ts";
import type { VolumePort } from "../volume-port.ts";
import { fillDraft } from "./fill-draft.ts";

/** The sizes of the file before and after. */
export interface ShrinkReport {
  readonly formerSizeBytes: number;
  readonly sizeBytes: number;
  /** The snapshots that were kept, as `DATASET@NAME`. They still have what was deleted after them. */
  readonly snapshots: readonly string[];
}

/** How to shrink. */
export interface Shrinking {
  /** Becomes a member of the volume. */
  readonly join: (plan: OpeningPlan) => Promise<VolumePort>;
  readonly signal: AbortSignal;
}

/** How long to wait for the eviction of killed processes, which stay recorded as members until then. */
const LEAVING_MS = 3000;
const LOOK_EVERY_MS = 50;

const REMEDY = "stop its processes, and shrink it again";

/** @throws `ERR_HOLDFAST_IN_USE`; {@link UsageError} for a volume that would lose something. */
export async function shrinkFolder(url: string, shrinking: Shrinking): Promise<ShrinkReport> {
  const path = await replaceablePathOf(url);
  // Check before joining, because the join would evict a stopped process and end its locks.
  await checkUnused(url);
  const [folder, former] = [dirname(path), await stat(path)];
  const draftFolder = newDraftPath(folder);
  const draft = join(draftFolder, "draft.hf");
  const state = { hasDraft: false };
  try {
    const report = await withMember(shrinking, async (volume, member) => {
      // Check after joining: the join removes any draft that a killed creator has left as a hard link to the volume.
      if ((await stat(path)).nlink > 1)
        throw new UsageError(`${url} has a hard link, which would keep the old file: remove that first`);
      await mkdir(draftFolder);
      state.hasDraft = true;
      await handOver(draftFolder);
      // Every user who may change the folder must be able to remove the draft.
      await chmod(draftFolder, (await stat(folder)).mode & 0o7777).catch(unlessImpossible);
      await checkAlone(volume, url, shrinking.signal);
      // The limit counts in whole blocks, as the size of a volume does.
      const capBytes = Math.floor((await readCap(capPathOf(path))) / BLOCK_BYTES) * BLOCK_BYTES;
      const maxBytes = Math.max(capBytes, volume.sizeBytes);
      const copy = await VolumeCopy.begin(await member.backupParts(), shrinking.signal);
      const limits = { formerBytes: volume.sizeBytes, maxBytes, signal: shrinking.signal };
      const sizeBytes = await fillDraft(draft, copy, limits).finally(() => copy.end());
      return { formerSizeBytes: former.size, sizeBytes, snapshots: copy.snapshots };
    });
    await giveAccessOf(former, draft);
    checkLive(shrinking.signal, "shrinking the database");
    await rename(draft, path);
    await syncFolder(folder);
    return report;
  } catch (cause) {
    const wasRemoved = state.hasDraft && (await statOf(draftFolder)) === undefined;
    throw wasRemoved ? new InUseError(locationOf(url), { cause, remedy: REMEDY }) : cause;
  } finally {
    await rm(draftFolder, { recursive: true, force: true });
  }
}

/** The real path of a volume that may be replaced. Throws unless every user of the volume would see the draft. */
async function replaceablePathOf(url: string): Promise<string> {
  const given = devicePath(url);
  const path = given === undefined ? "" : await realpath(given);
  if (basename(path) !== VOLUME_NAME || !(await lstat(path)).isFile())
    throw new UsageError(
      `${url} is not the folder of a database: move such a file to FOLDER/${VOLUME_NAME} first`,
    );
  if (await isOnNetwork(path))
    throw new UsageError(
      `${url} is on a network file system, where other hosts may miss the change: use backup and restore`,
    );
  const { mode } = await stat(dirname(path));
  if ((((mode & 0o111) << 2) & ~mode) !== 0)
    throw new UsageError(`some users may enter ${dirname(path)} but not list it: allow both or neither`);
  return path;
}

async function withMember<T>(
  shrinking: Shrinking,
  work: (volume: VolumePort, member: Member) => Promise<T>,
): Promise<T> {
  const members: Member[] = [];
  const volume = await shrinking.join({ onMember: (member) => members.push(member) });
  try {
    const [member] = members.slice(-1);
    if (member === undefined) throw new UsageError("this process cannot write to the database");
    return await work(volume, member);
  } finally {
    await volume.close();
  }
}

async function checkUnused(url: string, ownRid?: bigint): Promise<void> {
  const device = await openBlockDevice(url, { readOnly: true });
  const user = await findUser(device, ownRid).finally(() => device.close());
  if (user !== undefined) throw new InUseError(locationOf(url), { user, remedy: REMEDY });
}

async function checkAlone(volume: VolumePort, url: string, signal: AbortSignal): Promise<void> {
  await checkUnused(url, volume.member.rid);
  for (const untilMs = nodeClock.now() + LEAVING_MS; ; await sleep(nodeClock, LOOK_EVERY_MS, signal)) {
    const others = (await volume.member.status({ signal })).members.filter(
      ({ rid, isEvicted }) => rid !== volume.member.rid && !isEvicted,
    );
    if (others.length === 0) return;
    if (others.some(({ isConnected }) => isConnected) || nodeClock.now() >= untilMs)
      throw new InUseError(locationOf(url), { remedy: REMEDY });
  }
}

/** Gives the draft the volume's owner and mode. A failure is an error, because a draft that users cannot open must not replace the volume. */
async function giveAccessOf({ uid, gid, mode }: Stats, draft: string): Promise<void> {
  const made = await stat(draft);
  if (made.uid !== uid || made.gid !== gid) await chown(draft, uid, gid);
  if (made.mode !== mode) await chmod(draft, mode & 0o777);
}
