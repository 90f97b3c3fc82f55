/*
 * Refuses to back up replicas that are at different points in time. A backup file has no snapshots, so after a restore they could not be
 * rolled back to a common one.
 */
import { checkBoolean, optionsOf, withoutSecrets } from "@holdfast/environment/internal";
import { BACKUP_OPTIONS, BackupError, type BackupOptions, type MemberCalls } from "@holdfast/member/internal";
import { findTear, ReplicationError, snapshotsOf } from "@holdfast/replication/internal";

/** Options of `volume.backup`. */
export interface VolumeBackupOptions extends BackupOptions {
  /** Also saves an unfinished restore, or replicas that are at different points in time. `onDamage` implies it. */
  readonly mixed?: boolean | undefined;
}

/** The volume to save. */
export interface SavedVolume {
  readonly member: MemberCalls;
  readonly url: string;
  readonly backup: (options: BackupOptions) => AsyncGenerator<Uint8Array, void, void>;
}

/** See `Volume.backup`. */
export async function* checkedBackup(
  volume: SavedVolume,
  given: VolumeBackupOptions | undefined,
): AsyncGenerator<Uint8Array, void, void> {
  const { mixed, ...options } = optionsOf<VolumeBackupOptions>(given, {
    ...BACKUP_OPTIONS,
    mixed: checkBoolean,
  });
  const isChecked = mixed !== true && options.onDamage === undefined;
  let moment = isChecked ? await wholeMoment(volume, options.signal) : undefined;
  for await (const chunk of volume.backup(options)) {
    // The backup has taken its snapshots by its first chunk. Check again, because a replication may have run since the first check.
    if (moment !== undefined && moment !== (await wholeMoment(volume, options.signal)))
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_DISTURBED",
        "replicas received snapshots while the backup began: run it again",
      );
    moment = undefined;
    yield chunk;
  }
}

/**
 * Identifies the replicas' newest snapshots, and throws if they are inconsistent. Undefined for a database in use: an additional replica
 * must not block its backups.
 */
async function wholeMoment(
  { member, url }: SavedVolume,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  if (!(await isCopy(member, signal))) return undefined;
  const states = await Array.fromAsync((await member.endpoint()).datasets(signal));
  const tear = findTear(states, withoutSecrets(url));
  if (tear === undefined) return states.map((state) => snapshotsOf(state).at(-1)?.guid).join();
  const finding = `a backup of ${withoutSecrets(url)} would not be of one moment: ${tear.finding}`;
  const anyway = "To save the volume as it is, add --skip-damage, or pass mixed: true in a program";
  throw new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_MIXED",
    [finding, ...tear.remedies, anyway].join(". "),
  );
}

/** True if `main` is a replica, or is empty and has only replicas beside it. */
async function isCopy(member: MemberCalls, signal: AbortSignal | undefined): Promise<boolean> {
  const infos = await member.datasetInfos({ signal });
  const own = infos.filter(({ isReceiving, isPlaceholder }) => !isReceiving && !isPlaceholder);
  if (!own.some(({ name }) => name === "main")) return true;
  if (own.length > 1 || infos.length === 1) return false;
  for await (const page of (await member.dataset("main", { signal })).pages({ limit: 1, signal }))
    if (page.length > 0) return false;
  return true;
}
