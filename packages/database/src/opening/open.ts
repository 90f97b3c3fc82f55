/* The entry point for most programs: a database that creates itself, grows and rejoins automatically. */
import { hasCode, optionsOf } from "@holdfast/environment/internal";
import { isUnfinishedCopy } from "@holdfast/monitoring";
import { capPathOf, FIRST_SIZE_BYTES, recordCap, VOLUME_OPTIONS } from "@holdfast/volume-node";
import { MemberItems } from "@holdfast/datasets/internal";
import { BackupOption } from "../backup/backup-option.ts";
import { outcomeOfCall } from "../calls/call-errors.ts";
import { Database } from "../handle/database.ts";
import { LocationError } from "./errors.ts";
import { type FoundVolume, MEMORY } from "./location.ts";
import { MAIN, openItems } from "../items/open-dataset.ts";
import { openWithRoom } from "./opening-room.ts";
import { OPEN_OPTIONS, type OpenOptions } from "../calls/options.ts";
import { type ReplacementState, leaveOutdated } from "../backup/outdated-folder.ts";
import { Scope } from "../handle/scope.ts";
import { SharedVolume } from "./shared-volume.ts";

/** An opening is retried once if the file was replaced meanwhile. That is rare, so a second failure has another cause. */
const ATTEMPTS_MAX = 2;

/**
 * Opens a database, and creates it if it does not exist. Up to 1,024 processes may open it at the same time.
 *
 * @param location - A folder, a volume's path or URL, or ":memory:" for a database that is private to the handle.
 * @example
 * const db = await open("./data");
 * await db.put("user/ada", { born: 1815 });
 * @throws {@link LocationError} when the folder cannot be used; {@link VolumeError} for a file that is not a volume.
 */
export function open(
  location: string | URL,
  options: OpenOptions & { readonly encoding: "bytes" },
): Promise<Database<Uint8Array>>;
export function open(
  location: string | URL,
  options: OpenOptions & { readonly encoding: "text" },
): Promise<Database<string>>;
export function open<T = unknown>(location: string | URL, options?: OpenOptions<T>): Promise<Database<T>>;
export function open<T>(location: string | URL, given?: OpenOptions<T>): Promise<Database<T>> {
  return outcomeOfCall("open", openLocation(location, given));
}

async function openLocation<T>(
  location: string | URL,
  given: OpenOptions<T> | undefined,
  renewal: ReplacementState = {},
): Promise<Database<T>> {
  const options = optionsOf<OpenOptions<T>>(given, OPEN_OPTIONS);
  const {
    readOnly = false,
    create = readOnly ? false : undefined,
    signal,
    maxSizeBytes,
    clock,
    volume: member,
  } = options;
  if (readOnly && (create === true || location === MEMORY))
    throw new TypeError(
      `readOnly needs a database that exists: it cannot be combined with create or "${MEMORY}"`,
    );
  if (clock !== undefined && location !== MEMORY)
    throw new TypeError(`clock needs "${MEMORY}": other processes that open a folder use the real clock`);
  if (options.backup !== undefined && (readOnly || location === MEMORY))
    throw new TypeError(`backup cannot be combined with readOnly or "${MEMORY}"`);
  // Validates the options first, so that an invalid one leaves no new folder behind.
  if (member !== undefined) optionsOf(member, VOLUME_OPTIONS);
  const backup =
    options.backup === undefined ? undefined : await BackupOption.load(options.backup, location, member?.log);
  const creation = {
    create,
    readOnly,
    sizeBytes: FIRST_SIZE_BYTES,
    maxSizeBytes,
    clock,
    backup,
    signal,
    unsafeMount: member?.unsafeMount,
  };
  for (let attempt = 1; ; attempt += 1) {
    let isFound = false;
    try {
      const allowed = attempt === 1 ? creation : { ...creation, create: false };
      const database = await openWithRoom(location, allowed, (found) => {
        isFound = true;
        return openFound(found, options, backup, renewal);
      }).finally(() => backup?.endOpening());
      if (database !== undefined) return database;
      break;
    } catch (error) {
      // Another process may have moved an outdated volume aside, at any point of this opening.
      const isMoved =
        backup !== undefined && [error, Object(error).cause].some((each) => hasCode(each, "ENOENT"));
      const isReplaced =
        isMoved || (isFound && hasCode(error, "ERR_HOLDFAST_LOCATION", "ERR_HOLDFAST_DEVICE_REPLACED"));
      // Opening is retried if the volume's file was replaced meanwhile, as by `shrink` or a restore. That is safe,
      // because the caller has not seen the old data.
      if (!isReplaced || attempt === ATTEMPTS_MAX) throw error;
    }
  }
  return await openLocation(location, { ...options, create: false }, renewal);
}

/**
 * Opens the database on a volume that was found or created. Undefined if the folder's data is older than its backup, so
 * that the caller must open the location again to restore it.
 */
async function openFound<T>(
  found: FoundVolume,
  options: OpenOptions<T>,
  backup: BackupOption | undefined,
  renewal: ReplacementState,
): Promise<Database<T> | undefined> {
  const { readOnly = false, signal, maxSizeBytes, volume: member } = options;
  const shared = SharedVolume.take(found, { member, maxSizeBytes, readOnly });
  const scope = new Scope(shared, { readOnly });
  try {
    if (found.grows && !readOnly && maxSizeBytes !== undefined)
      await recordCap(capPathOf(found.url), await shared.capacityBytes());
    // The volume may be open already without a membership, for an earlier read-only handle, and may have been
    // overwritten since. Only a read detects that, so a dummy one is made.
    if (shared.lasting.now?.value.isReadOnly === true)
      await shared.lasting.repeat((volume) => volume.member.statfs(), signal);
    if (!found.isNew) await refuseUnfinished(shared, signal);
    const outdated = readOnly ? undefined : await shared.backup.open(backup, signal);
    if (outdated !== undefined) {
      await leaveOutdated(scope, { ...outdated, found, renewal, signal });
      return undefined;
    }
    const main = await openItems(scope, MAIN, options);
    shared.isServing = true;
    return new Database(main, options.encoding);
  } catch (error) {
    // Opening has failed, and that error is thrown. An error from this cleanup would be less useful, and is ignored.
    await Promise.allSettled([scope.close({})]);
    throw backup !== undefined && hasCode(error, "ERR_HOLDFAST_NOT_A_VOLUME")
      ? backup.blankDiskError(found.url, error)
      : error;
  }
}

/**
 * Refuses an incomplete restore. It would look like a database that has lost data, and the program would create the
 * missing datasets.
 */
async function refuseUnfinished(shared: SharedVolume, signal: AbortSignal | undefined): Promise<void> {
  const main = await shared.lasting.repeat(
    async (volume) => await new MemberItems(await volume.dataset()).info(signal),
    signal,
  );
  if (isUnfinishedCopy(main)) throw new LocationError(shared.found.url, "unfinished");
}
