/* The option `backup` of `open`. The code of the backup is loaded only for a database that has one. */
import { realpath } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { fileURLToPath } from "node:url";
import type * as backupCode from "@holdfast/backup";
import type { BackupSettings, Bucket, ContinuousBackup } from "@holdfast/backup";
import {
  type Cancel,
  checkBoolean,
  type Logger,
  numberIn,
  type OptionChecks,
  optionsOf,
  pathOperand,
  suggestedCommand,
  withoutSecrets,
  wrongType,
} from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { processWarnings } from "@holdfast/platform-node/internal";
import { restoreVolumeBy } from "@holdfast/volume-node";
import { BACKUP_WHOLE_ADDRESS_BYTES_MAX, FOLDER_LABEL, VolumeError } from "@holdfast/volume/internal";

/** The settings of a continuous backup. */
export interface ContinuousBackupOptions {
  /** `s3://BUCKET/PREFIX`, or the path of a folder. */
  readonly address: string | URL;
  /** While there are writes, they are sent at this interval in milliseconds. Default 1,000. */
  readonly everyMs?: number | undefined;
  /** Each moment of this many past milliseconds can be restored. The default is the last value given, at first 3 days. */
  readonly keepMs?: number | undefined;
  /** `close` spends at most this many milliseconds on sending the last writes. By default it spends 5,000, and also waits for a large transfer. */
  readonly closeTimeoutMs?: number | undefined;
  /** If true, a missing folder is restored, but nothing is ever written to the address. It is for staging and laptops. Default false. */
  readonly restoreOnly?: boolean | undefined;
  /** If true, a database that owns the address is asked to stop and send its last writes. Only the start command of a service sets it. Default false. */
  readonly handOver?: boolean | undefined;
}

type BackupCode = typeof backupCode;

const DAY_MS = 86_400_000;

const CHECKS: OptionChecks<ContinuousBackupOptions> = {
  address: (name, value) => void addressOf(name, value),
  everyMs: numberIn(10, DAY_MS),
  keepMs: numberIn(0, Infinity),
  closeTimeoutMs: numberIn(0, Infinity),
  restoreOnly: checkBoolean,
  handOver: checkBoolean,
};

/** The backup that one call of `open` asks for. Its bucket holds no connection before its first request. */
export class BackupOption {
  readonly bucket: Bucket;
  readonly #code: BackupCode;
  readonly #options: ContinuousBackupOptions & { readonly log: Logger };
  #restoredMs: number | undefined;
  #claim: string | undefined;
  #stopAnswering: Cancel | undefined;

  private constructor(
    code: BackupCode,
    bucket: Bucket,
    options: ContinuousBackupOptions & { readonly log: Logger },
  ) {
    this.#code = code;
    this.bucket = bucket;
    this.#options = options;
  }

  /** @throws TypeError or RangeError; `BackupError` for a malformed address or a missing SDK. */
  static async load(
    given: string | URL | ContinuousBackupOptions,
    location: string | URL,
    log: Logger = processWarnings,
  ): Promise<BackupOption> {
    const isAddress = typeof given !== "object" || given === null || "href" in given;
    const options = isAddress ? { address: given } : optionsOf<ContinuousBackupOptions>(given, CHECKS);
    if ("handOver" in options && options.handOver === true && options.restoreOnly === true)
      throw new TypeError(
        "backup.handOver cannot be combined with restoreOnly, which never owns the address",
      );
    const address = addressOf(isAddress ? "backup" : "backup.address", options.address);
    const code: BackupCode = await import("@holdfast/backup");
    const bucket = await code.openBucket(address, { database: String(location) });
    if (Buffer.byteLength(bucket.address) > BACKUP_WHOLE_ADDRESS_BYTES_MAX)
      throw new RangeError(`the address of a backup has at most ${BACKUP_WHOLE_ADDRESS_BYTES_MAX} bytes`);
    return new BackupOption(code, bucket, { ...options, address, log });
  }

  /** False if the address is empty. */
  exists(signal: AbortSignal = new AbortController().signal): Promise<boolean> {
    return this.#code.hasBackup({ bucket: this.bucket, signal });
  }

  /**
   * The error for a disk that has no volume, which advises how to restore the backup to it. `open` never writes to such
   * a disk by itself, because it may be the wrong disk.
   */
  blankDiskError(url: string, cause: unknown): VolumeError {
    const disk = withoutSecrets(url);
    const command = suggestedCommand(["holdfast", "restore", this.bucket.address, pathOperand(disk)]);
    return new VolumeError(
      "ERR_HOLDFAST_NOT_A_VOLUME",
      `${disk} is not a Holdfast volume: check the path. If it replaces a lost disk, run \`${command}\`. Only a new database needs "holdfast mkfs"`,
      disk,
      { cause },
    );
  }

  /**
   * Restores the newest moment into `draft`, the empty temporary file that becomes a folder's volume. False if the
   * bucket holds no backup.
   */
  async restoreInto(
    draft: string,
    signal: AbortSignal = new AbortController().signal,
    maxSizeBytes: number = Infinity,
  ): Promise<boolean> {
    const [{ bucket }, sends] = [this, this.#options.restoreOnly !== true];
    if (sends) await bucket.prepare();
    this.#restoredMs = await this.#code
      .withMoment(
        {
          bucket,
          signal,
          log: this.#options.log,
          location: join(await realpath(dirname(draft)), sep),
          isBound: true,
          waitMs: this.#code.waitMsOf(this.#options),
        },
        sends ? { claims: true, wish: this.#options.handOver === true ? "stop" : "status" } : {},
        async (found) => {
          const { read, senderState, finish } = found;
          await restoreVolumeBy(
            { read, ...(sends && { senderState, finish }), isDraft: true, maxSizeBytes },
            draft,
            {
              label: FOLDER_LABEL,
              signal,
            },
          );
          this.#claim = found.claim;
          return found.timeMs;
        },
      )
      .catch((error: unknown) => {
        throw error instanceof this.#code.ClaimFailedError
          ? this.#unclaimedError(dirname(draft), error)
          : error;
      });
    return this.#restoredMs !== undefined;
  }

  /**
   * The error for a restore that cannot write its claim, the file by which it takes over the backup's address. If the
   * database started anyway, the former owner would keep the address, and each such start would allocate the same ids
   * again. So a person must decide.
   */
  #unclaimedError(folder: string, cause: BackupError): BackupError {
    const target = pathOperand(join(folder, sep));
    const command = suggestedCommand(["holdfast", "restore", this.bucket.address, target]);
    return new BackupError(
      cause.code,
      `${cause.message}. A restored database must write there to become the owner. To start before that is possible, stop the former owner, run \`${command}\`, and start again: the database then deletes old moments, and is backed up once the address takes writes. A test copy needs the option restoreOnly`,
      { cause: cause.cause },
    );
  }

  /** Warns if the volume that this call has created was restored. Its claim is then answered for until {@link endOpening}. */
  reportRestore(): void {
    if (this.#restoredMs === undefined) return;
    // The former owner asks at once, and takes the address back from a start that is silent for too long.
    const access = { bucket: this.bucket, signal: new AbortController().signal, log: this.#options.log };
    this.#stopAnswering?.();
    this.#stopAnswering = this.#code.answerWhileStarting(access, this.#claim);
    const facts = {
      event: "backup.restored",
      address: this.bucket.address,
      moment: new Date(this.#restoredMs).toISOString(),
    };
    this.#options.log.warn(
      facts,
      "the database was missing or outdated, and has been restored from its backup",
    );
  }

  endOpening(): void {
    this.#stopAnswering?.();
  }

  /** The backup of the volume at `url`; undefined if the address is only read. */
  backupOf(url: string, role: BackupSettings["role"]): ContinuousBackup | undefined {
    if (this.#options.restoreOnly === true) {
      this.bucket.close();
      return undefined;
    }
    return new this.#code.ContinuousBackup(this.bucket, {
      ...this.#options,
      url,
      claim: this.#claim,
      role,
    });
  }
}

function addressOf(name: string, value: unknown): string {
  const address: unknown = typeof value === "object" ? Reflect.get(Object(value), "href") : value;
  if (typeof address !== "string" || address === "")
    throw wrongType(name, "s3://BUCKET/PREFIX or the path of a folder", value);
  return address.startsWith("file:") ? fileURLToPath(address) : address;
}
