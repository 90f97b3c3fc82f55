/*
 * Moves aside a folder's volume whose writes are all in the backup of another owner, so that `open` restores it again.
 *
 * No write is lost. This process first creates a draft (a temporary entry in the folder), and then checks that it is the
 * only member. Any member that joins later deletes all drafts before it writes. The volume is moved by way of the draft,
 * so the move fails if the draft is gone. Of processes that start together, the one with the lowest id does this.
 */
import { lstat, mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Outdated } from "@holdfast/backup";
import { isOnNetwork } from "@holdfast/block-device/internal";
import { sleep, unlessError } from "@holdfast/environment/internal";
import { rename, rm } from "@holdfast/host/internal";
import { nodeClock } from "@holdfast/platform-node/internal";
import { draftsIn, newDraftPath, type VolumePort } from "@holdfast/volume-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { FORMER_NAME } from "../opening/folder.ts";
import type { FoundVolume } from "../opening/location.ts";
import type { Scope } from "../handle/scope.ts";
import { SharedVolume } from "../opening/shared-volume.ts";
import { VolumeFile } from "../opening/volume-file.ts";

/** What one call of `open` remembers between its attempts. */
export interface ReplacementState {
  /**
   * The deadline for the other members to leave an outdated volume, so that it can be restored anew. Those that stay
   * longer are not just starting, so the opening is refused.
   */
  untilMs?: number;
}

interface Opening extends Outdated {
  readonly found: FoundVolume;
  readonly renewal: ReplacementState;
  readonly signal: AbortSignal | undefined;
}

/** How long to wait for the other processes to leave, and for one of them to remove the volume. */
const ALONE_MS = 60_000;
const REMOVAL_MS = 2500;
const POLL_EVERY_MS = 50;

/**
 * Closes the scope, and moves the volume aside or waits until another process has. The caller then opens the location again.
 *
 * @throws the refusal if the volume cannot be replaced.
 */
export async function leaveOutdated(
  scope: Scope,
  { found, refusal, isStillInBackup, renewal, signal }: Opening,
): Promise<void> {
  const [{ lasting, isServing }, { url, folder }] = [scope.shared, found];
  if (folder === undefined || isServing || nodeClock.now() > (renewal.untilMs ?? Infinity)) throw refusal;
  // An outdated volume is not replaced if its file is a symbolic link, or is on a network file system. There, other
  // hosts may not see the temporary entry (draft) that makes the replacement safe.
  if (!(await lstat(join(folder, VOLUME_NAME))).isFile() || (await isOnNetwork(url))) throw refusal;
  const [file, draft] = [new VolumeFile(url), newDraftPath(dirname(url))];
  const untilMs = (renewal.untilMs ??= nodeClock.now() + ALONE_MS);
  try {
    let company: Company;
    for (; ; await sleep(nodeClock, POLL_EVERY_MS, signal)) {
      await mkdir(draft, { recursive: true });
      company = await lasting.repeat((volume) => companyOf(volume, signal), signal);
      if (company !== "first") break;
      if (nodeClock.now() > untilMs) throw refusal;
    }
    // A process that has left meanwhile may have written.
    if (company === "alone" && !(await lasting.repeat((volume) => isStillInBackup(volume, signal), signal)))
      throw refusal;
    await scope.close({ signal });
    if (company === "alone" && !SharedVolume.has(found)) await unlessError(moveAside(url, draft), "ENOENT");
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
  // A process that joined again would keep the first one from being alone, so it waits while that one has its draft.
  for (const leftMs = nodeClock.now(); file.isInPlace(); await sleep(nodeClock, POLL_EVERY_MS, signal)) {
    const isMoving = (await draftsIn(dirname(url))).length > 0;
    if (nodeClock.now() - leftMs > (isMoving ? ALONE_MS / 2 : REMOVAL_MS)) break;
  }
}

async function moveAside(url: string, draft: string): Promise<void> {
  await rename(url, join(draft, VOLUME_NAME));
  await rename(join(draft, VOLUME_NAME), join(dirname(url), FORMER_NAME));
}

/** "alone": there is no other member. "first": no connected member has a lower id. "later": one has. */
type Company = "alone" | "first" | "later";

async function companyOf(volume: VolumePort, signal: AbortSignal | undefined): Promise<Company> {
  const others = (await volume.member.status({ signal })).members.filter(
    ({ rid, isEvicted }) => rid !== volume.member.rid && !isEvicted,
  );
  if (others.length === 0) return "alone";
  return others.some(({ rid, isConnected }) => isConnected && rid < volume.member.rid) ? "later" : "first";
}
