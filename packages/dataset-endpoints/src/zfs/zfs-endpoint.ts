/*
 * ZFS datasets as a side of a replication, by the command `zfs`.
 *
 * Rules that keep data safe:
 *
 *   1. `receive -F`, which overwrites, is only used on a placeholder that is unused and has no snapshot. Nothing else is rolled back or replaced.
 *   2. Versions are identified by GUIDs. The stream's own header is compared before a byte is written, and the dataset afterwards: old ZFS
 *      puts an incremental stream into whichever dataset it fits on if the right one is gone.
 *   3. The new cursor is there before the old one goes, and both before the holds do.
 *   4. Encrypted datasets leave their machine encrypted, unless somebody says otherwise. Whether a dataset is encrypted is asked anew for
 *      each stream.
 */
import {
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  type DatasetVersion,
  type EndpointTraits,
  optionsOf,
  type StreamBypass,
  suggestedCommand,
  type TransferStep,
  type TransferStream,
} from "@holdfast/environment";
import { checkSignal, checkText, defer, objectWith } from "@holdfast/environment/stable";

import { commandLines, feedCommand, readCommand } from "../commands/run-command.ts";
import { CommandFailedError } from "../commands/running-command.ts";
import { EndpointError } from "../endpoint-error.ts";
import { readResumeToken } from "./resume-token.ts";
import { openStream, type StreamHeader } from "./stream-header.ts";
import { ZfsCommands } from "./zfs-commands.ts";
import { DECRYPT_ADVICE, isMissing, UNFIT_REST, zfsError } from "./zfs-errors.ts";
import { type ListedDataset, listedDatasets, listingWords, stateOf } from "./zfs-listing.ts";
import { ZfsDatasetMarks } from "./zfs-marks.ts";
import {
  checkDatasetName,
  cursorName,
  cursorPrefix,
  holdTag,
  PLACEHOLDER_PROPERTY,
  versionName,
} from "./zfs-names.ts";
import { checkZfsOptions, type ZfsEndpointOptions } from "./zfs-options.ts";
import {
  COPY_SETTINGS,
  readRefusal,
  refusalWarning,
  type Settings,
  settingsAfterResuming,
  settingsFor,
  settingWords,
} from "./zfs-properties.ts";

/** Before a destroy, up to this many snapshots are queried by name. For more, the whole dataset is listed. */
const LOOKED_AT_MAX = 50;

/** Most snapshots that one command destroys. */
const DESTROYED_MAX = 100;

/**
 * Creates a replication endpoint for a ZFS dataset and its descendants. The endpoint can send, receive, or both.
 *
 * @throws {@link EndpointError} `ERR_HOLDFAST_ENDPOINT_NAME` when `root` is not a valid ZFS dataset name.
 * @example
 * const source = zfsEndpoint({ root: "tank/home" });
 * const target = zfsEndpoint({ root: "backup/home", run: (name, args) => spawn("sudo", ["-n", name, ...args]) });
 */
export function zfsEndpoint(given: ZfsEndpointOptions): DatasetSender & DatasetReceiver {
  objectWith()("options", given);
  const options = optionsOf(given, checkZfsOptions);
  checkText("root", options.root);
  checkDatasetName(options.root);
  return new ZfsEndpoint(options);
}

class ZfsEndpoint implements DatasetSender, DatasetReceiver {
  readonly #root: string;
  readonly #isDecrypted: boolean;
  readonly #properties: Settings;
  readonly #commands: ZfsCommands;
  /** The known holds and cursors of each dataset, by its name. */
  readonly #marks: Map<string, ZfsDatasetMarks> = new Map();

  constructor({ root, run, encrypted = "raw", properties = {} }: ZfsEndpointOptions) {
    this.#root = root;
    this.#isDecrypted = encrypted === "decrypt";
    this.#properties = { ...COPY_SETTINGS, ...properties };
    this.#commands = new ZfsCommands(run);
  }

  nameOf(path: string): string {
    checkText("path", path);
    return path === "" ? this.#root : `${this.#root}/${path}`;
  }

  async traits(signal?: AbortSignal): Promise<EndpointTraits> {
    checkSignal("signal", signal);
    const { bookmarks } = await this.#commands.features();
    return {
      baseIsNewest: true,
      verifiesReceive: true,
      bookmarks,
      ranges: true,
      ...(!this.#root.includes("/") && { isRootFixed: true }),
      remedies: {
        setAside: "zfs rename {dataset} {dataset}.set-aside",
        rename: "zfs rename {dataset} {place}",
        rollBack: "zfs rollback -r {snapshot}",
      },
    };
  }

  async *datasets(signal?: AbortSignal): AsyncGenerator<DatasetState, void, undefined> {
    checkSignal("signal", signal);
    for await (const dataset of this.#list(this.#root, ["-r"], signal))
      yield stateOf(dataset.name.slice(this.#root.length + 1), dataset);
  }

  async dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined> {
    const name = this.#checked(path, signal);
    // The listing also includes the direct children, which are skipped.
    for await (const dataset of this.#list(name, ["-d", "1"], signal))
      if (dataset.name === name) return stateOf(path, dataset);
    return undefined;
  }

  async createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void> {
    checkText("name", name);
    const snapshots = paths.map((path) => snapshotName(this.#checked(path, signal), name));
    const { severalSnapshots } = await this.#commands.features();
    const groups = severalSnapshots ? [snapshots] : snapshots.map((snapshot) => [snapshot]);
    for (const group of groups)
      if (group.length > 0) await this.#commands.snapshot(group, this.#root, signal);
  }

  async destroySnapshots(
    path: string,
    versions: readonly DatasetVersion[],
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = this.#checked(path, signal);
    const found = await this.#stillThere(path, versions, signal);
    const { severalSnapshots } = await this.#commands.features();
    const groupSize = severalSnapshots ? DESTROYED_MAX : 1;
    const free = found.filter(({ isHeld }) => isHeld !== true);
    let failure: unknown;
    for (let start = 0; start < free.length; start += groupSize) {
      const group = free.slice(start, start + groupSize);
      failure = (await this.#destroy(dataset, group, signal)) ?? failure;
    }
    if (failure !== undefined) throw failure;
    const held = found.find(({ isHeld }) => isHeld);
    if (held === undefined) return;
    const name = versionName(dataset, held);
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_BUSY",
      `${found.length - free.length} snapshots of ${dataset} are held and stay, ${name} for example (${suggestedCommand(["zfs", "holds", name])} tells by whom)`,
      { dataset },
    );
  }

  async protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void> {
    const dataset = this.#checked(path, signal);
    const tag = holdTag(job);
    const versions = [step.from, ...step.through, step.to].filter((version) => version?.kind === "snapshot");
    const held = (await this.#marksOf(path, signal)).heldWith(tag);
    await Promise.all(
      versions.map(async (version) => {
        const { name } = version as DatasetVersion;
        // The snapshot is noted as held before `zfs hold` runs, so that the hold is released later even if this call is
        // cancelled meanwhile.
        held.add(name);
        await this.#commands.hold({ tag, snapshot: snapshotName(dataset, name) }, signal);
      }),
    );
  }

  async estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined> {
    const dataset = this.#checked(path, signal);
    const features = await this.#commands.features();
    if (!features.estimates) return undefined;
    const words = await this.#sendWords(path, step, "-nvP", signal);
    const { stdout, stderr } = await this.#commands.ask(words, dataset, signal);
    const [, size] = /^size\s+(\d+)$/m.exec(stdout + stderr) ?? [];
    return size === undefined ? undefined : Number(size);
  }

  async *send(
    path: string,
    step: TransferStep,
    signal?: AbortSignal,
    bypass?: StreamBypass,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const dataset = this.#checked(path, signal);
    const words = await this.#sendWords(path, step, undefined, signal);
    try {
      const written = readCommand(["zfs", ...words], { ...this.#commands.optionsOf(signal), bypass });
      const stream = await openStream(written, signal);
      using _ = defer(() => stream.leave());
      checkIdentity(stream.header, step, versionName(dataset, step.to));
      yield* stream.bytes;
    } catch (error) {
      throw zfsError(error, dataset);
    }
  }

  async settle(
    path: string,
    to: DatasetVersion | undefined,
    job: string,
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = this.#checked(path, signal);
    const marks = await this.#marksOf(path, signal);
    const tag = holdTag(job);
    const held = marks.heldWith(tag);
    if (to !== undefined) await this.#moveCursor(dataset, to, job, marks, signal);
    await Promise.all(
      [...held].map(async (name) => {
        await this.#commands.release({ tag, snapshot: snapshotName(dataset, name) }, signal);
        held.delete(name);
      }),
    );
  }

  async forget(path: string, job: string, signal?: AbortSignal): Promise<void> {
    const dataset = this.#checked(path, signal);
    await this.settle(path, undefined, job, signal);
    const { cursors } = await this.#marksOf(path, signal);
    for (const name of [...cursors].filter((cursor) => cursor.startsWith(cursorPrefix(job)))) {
      const words = ["destroy", bookmarkName(dataset, name)];
      await this.#commands.runUnless(/does not exist/, words, dataset, signal);
      cursors.delete(name);
    }
  }

  /** The GUID of the pool's top dataset, which needs no `zpool`. */
  async storageId(signal?: AbortSignal): Promise<string | undefined> {
    const [pool = ""] = this.#checked("", signal).split("/");
    return (await this.#commands.look(pool, signal))?.get("guid");
  }

  async createPlaceholder(path: string, signal?: AbortSignal): Promise<void> {
    await this.#makePlaceholder(this.#checked(path, signal), signal);
  }

  async discardPartial(path: string, signal?: AbortSignal): Promise<void> {
    const dataset = this.#checked(path, signal);
    const { resume } = await this.#commands.features();
    if (!resume) return;
    const nothing = /does not have any resumable receive state|does not exist/;
    await this.#commands.runUnless(nothing, ["receive", "-A", dataset], dataset, signal);
  }

  async receive(
    path: string,
    step: TransferStep,
    bytes: TransferStream,
    signal?: AbortSignal,
  ): Promise<void> {
    const dataset = this.#checked(path, signal);
    // Reads the target dataset's properties while the incoming stream is being opened. Both are slow, because each
    // starts a process.
    const looking = this.#commands.look(dataset, signal);
    looking.catch(() => undefined);
    const stream = await openStream(bytes, signal);
    using _ = defer(() => stream.leave());
    try {
      checkIdentity(stream.header, step, versionName(dataset, step.to));
      const target = await looking;
      const features = await this.#commands.features();
      const isFirst = step.from === undefined;
      if (!isFirst && target === undefined)
        throw new EndpointError(
          "ERR_HOLDFAST_ENDPOINT_MISSING",
          `${dataset} does not exist, and this stream continues one that did; the next run begins anew`,
          { dataset },
        );
      const parent = target === undefined ? parentBelowPool(dataset) : undefined;
      if (parent !== undefined && (await this.#commands.look(parent, signal)) === undefined)
        await this.#makePlaceholder(parent, signal);
      const isMarked = isFirst && target?.get(PLACEHOLDER_PROPERTY) === "on";
      const isResumed = target?.has("receive_resume_token") === true;
      // If the interrupted stream was replacing a placeholder, OpenZFS requires -F again to resume it.
      if (isMarked && isResumed) await this.#checkReplaceable(path, signal);
      const isReplacing = isMarked && (isResumed || !(await this.#removePlaceholder(dataset, signal)));
      const isVolume = stream.header?.isVolume === true;
      const settings = isFirst ? settingsFor(this.#properties, { isVolume, isResumed }) : {};
      const letters = ["-u", ...(features.resume ? ["-s"] : []), ...(isReplacing ? ["-F"] : [])];
      const refusals = new Map<string, string>();
      const options = this.#commands.optionsOf(signal);
      const warn = (line: string): void => {
        const refusal = readRefusal(line);
        if (refusal === undefined) options.warn?.(line);
        else refusals.set(...refusal);
      };
      const words = ["zfs", "receive", ...letters, ...settingWords(features, settings), dataset];
      await feedCommand(words, stream.bytes, { ...options, warn, bypass: bytes.bypass });
      const left = isFirst && isResumed ? settingsAfterResuming(this.#properties) : {};
      await this.#setLater(dataset, features.receiveProperties ? left : settings, refusals, signal);
      if (refusals.size > 0)
        this.#commands.warnings.add(refusalWarning(dataset, { ...settings, ...left }, refusals));
      await Promise.all([
        this.#checkArrival(path, step.to, signal),
        isReplacing && this.#commands.run(["inherit", PLACEHOLDER_PROPERTY, dataset], dataset, signal),
        !isFirst && target?.get("readonly") !== "on" && this.#warnIfWritable(dataset, signal),
      ]);
    } catch (error) {
      if (error instanceof CommandFailedError && UNFIT_REST.test(error.result.stderr))
        await this.#discardUnfit(path, step, signal);
      // For the error message, the stream's base is assumed to be the target's newest snapshot. If it is not, ZFS fails
      // with a different error.
      const newest = step.from?.kind === "snapshot" ? versionName(dataset, step.from) : undefined;
      throw zfsError(error, dataset, newest);
    }
  }

  async takeWarnings(signal?: AbortSignal): Promise<readonly string[]> {
    return this.#commands.warnings.take(signal);
  }

  async close(): Promise<void> {
    // Closing does nothing, because the endpoint keeps nothing open between calls.
  }

  /** Checks the signal and the path, and returns the dataset's full name, with its pool. */
  #checked(path: string, signal: AbortSignal | undefined): string {
    checkSignal("signal", signal);
    const name = this.nameOf(path);
    checkDatasetName(name);
    return name;
  }

  async *#list(
    name: string,
    scope: readonly string[],
    signal: AbortSignal | undefined,
  ): AsyncGenerator<ListedDataset, void, undefined> {
    const words = [...listingWords(await this.#commands.features(), scope), name];
    let isEmpty = true;
    try {
      for await (const dataset of listedDatasets(commandLines(words, this.#commands.optionsOf(signal)))) {
        isEmpty = false;
        const before = this.#marks.get(dataset.name);
        this.#marks.set(dataset.name, new ZfsDatasetMarks(dataset.versions, before));
        yield dataset;
      }
    } catch (error) {
      const translated = zfsError(error, name);
      if (!isEmpty || !isMissing(translated)) throw translated;
    }
  }

  async #marksOf(path: string, signal: AbortSignal | undefined): Promise<ZfsDatasetMarks> {
    const name = this.nameOf(path);
    if (!this.#marks.has(name)) await this.dataset(path, signal);
    return this.#marks.getOrInsertComputed(name, () => new ZfsDatasetMarks([], undefined));
  }

  /** Arguments of `zfs send` for a step. `dryRun` has the flags that ask for an estimate. */
  async #sendWords(
    path: string,
    step: TransferStep,
    dryRun: string | undefined,
    signal: AbortSignal | undefined,
  ): Promise<readonly string[]> {
    const dataset = this.nameOf(path);
    const { from, through, to, partial } = step;
    const estimate = dryRun === undefined ? [] : [dryRun];
    if (partial !== undefined) {
      await this.#checkToken(path, to, partial.position, signal);
      return ["send", ...estimate, "-t", partial.position];
    }
    if (through.length > 0 && from?.kind !== "snapshot")
      throw new RangeError("a stream with several versions must be built on a snapshot");
    const base = from === undefined ? [] : [through.length > 0 ? "-I" : "-i", versionName("", from)];
    const { sendLetters, rawSends } = await this.#commands.features();
    // Only an encrypted dataset is sent raw (`zfs send -w`). For any other, `-w` means `-Lec`, and an encrypted pool
    // would refuse the stream.
    const letters =
      rawSends && (await this.#mustStayEncrypted(dataset, signal)) ? `${sendLetters}w` : sendLetters;
    return [
      "send",
      ...estimate,
      ...(letters === "" ? [] : [`-${letters}`]),
      ...base,
      versionName(dataset, to),
    ];
  }

  /**
   * True if a dataset must be sent raw, that is, still encrypted. Unless decryption was asked for, that includes a
   * missing dataset, which may be created with encryption before the stream begins.
   */
  async #mustStayEncrypted(dataset: string, signal: AbortSignal | undefined): Promise<boolean> {
    if (this.#isDecrypted) return false;
    const properties = await this.#commands.look(dataset, signal);
    return properties === undefined || (properties.get("encryption") ?? "off") !== "off";
  }

  /** Checks a resume token. It comes from the receiver, and `zfs send -t` would send whatever snapshot it names. */
  async #checkToken(
    path: string,
    to: DatasetVersion,
    position: string,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const dataset = this.nameOf(path);
    const token = readResumeToken(position);
    const isRight = token?.toGuid === to.guid && token.toName.startsWith(`${dataset}@`);
    const isOpen = isRight && !token.isRaw && (await this.#mustStayEncrypted(dataset, signal));
    if (isRight && !isOpen) return;
    const reason = isOpen
      ? "would send an encrypted dataset decrypted"
      : `is not about ${versionName(dataset, to)}`;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_CONFLICT",
      `the receiver's beginning of a stream ${reason}; discard it there: zfs receive -A DATASET${isOpen ? `; or ${DECRYPT_ADVICE}` : ""}`,
      { dataset },
    );
  }

  async #moveCursor(
    dataset: string,
    to: DatasetVersion,
    job: string,
    { cursors }: ZfsDatasetMarks,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { bookmarks, bookmarkCopies } = await this.#commands.features();
    if (!bookmarks) return;
    const cursor = cursorName(job, to.guid);
    if (!cursors.has(cursor)) {
      // The version to remember is a bookmark that this job does not own, and this ZFS cannot copy bookmarks. So the
      // job uses that bookmark as its base, and keeps its old cursor until it has sent a snapshot.
      if (to.kind === "bookmark" && !bookmarkCopies) return;
      const words = ["bookmark", versionName(dataset, to), bookmarkName(dataset, cursor)];
      await this.#commands.runUnless(/bookmark exists/, words, dataset, signal);
      cursors.add(cursor);
    }
    const old = [...cursors].filter((name) => name !== cursor && name.startsWith(cursorPrefix(job)));
    await Promise.all(
      old.map(async (name) => {
        const words = ["destroy", bookmarkName(dataset, name)];
        await this.#commands.runUnless(/does not exist/, words, dataset, signal);
        cursors.delete(name);
      }),
    );
  }

  /** Returns the versions that still exist with the same GUID, and whether each is held now. */
  async #stillThere(
    path: string,
    versions: readonly DatasetVersion[],
    signal: AbortSignal | undefined,
  ): Promise<readonly DatasetVersion[]> {
    if (versions.some(({ kind }) => kind !== "snapshot")) throw new RangeError("versions must be snapshots");
    if (versions.length > LOOKED_AT_MAX) {
      const present = new Map(
        (await this.dataset(path, signal))?.versions.map((version) => [version.name, version]),
      );
      return versions.flatMap(({ name, guid }) => {
        const version = present.get(name);
        return version?.guid === guid ? [version] : [];
      });
    }
    const dataset = this.nameOf(path);
    const looks = await Promise.all(
      versions.map(async (version) => ({
        version,
        properties: await this.#commands.look(versionName(dataset, version), signal),
      })),
    );
    return looks
      .filter(({ version, properties }) => properties?.get("guid") === version.guid)
      .map(({ version, properties }) => ({
        ...version,
        isHeld: Number(properties?.get("userrefs") ?? 0) > 0,
      }));
  }

  /**
   * Destroys snapshots of one dataset with one command, or one by one if that fails. Returns the error of a snapshot
   * that stayed, if any.
   */
  async #destroy(
    dataset: string,
    versions: readonly DatasetVersion[],
    signal: AbortSignal | undefined,
  ): Promise<unknown> {
    const names = versions.map(({ name }) => name).join(",");
    try {
      const gone = /does not exist|could not find any snapshots/;
      await this.#commands.runUnless(gone, ["destroy", `${dataset}@${names}`], dataset, signal);
      return undefined;
    } catch (error) {
      if (versions.length === 1 || signal?.aborted === true) return error;
      let failure: unknown;
      for (const version of versions) failure = (await this.#destroy(dataset, [version], signal)) ?? failure;
      return failure;
    }
  }

  /**
   * Called when `zfs receive` has refused a resumed stream as not matching its partly received state. Discards that
   * state if the resume token is unchanged, since no retry would match. If the token has changed, an earlier receive
   * was still ending, and a retry may succeed.
   */
  async #discardUnfit(path: string, step: TransferStep, signal: AbortSignal | undefined): Promise<void> {
    const token = (await this.#commands.look(this.nameOf(path), signal))?.get("receive_resume_token");
    if (token !== undefined && token === step.partial?.position) await this.discardPartial(path, signal);
  }

  /** Missing parents become placeholders too, also above the root. `zfs create -p` would leave them unmarked, and mount them. */
  async #makePlaceholder(dataset: string, signal: AbortSignal | undefined): Promise<void> {
    const settings = [`${PLACEHOLDER_PROPERTY}=on`, "canmount=off", "readonly=on"];
    const words = ["create", ...settings.flatMap((setting) => ["-o", setting]), dataset];
    // "Already exists" counts as success, because another transfer may have created the same parent dataset.
    const create = (): Promise<unknown> => this.#commands.runUnless(/already exists/, words, dataset, signal);
    try {
      await create();
    } catch (error) {
      const parent = parentBelowPool(dataset);
      if (parent === undefined || !isMissing(error)) throw error;
      await this.#makePlaceholder(parent, signal);
      await create();
    }
  }

  /** Destroys a placeholder to make room for a full stream. Returns false if it has child datasets: then it can only be overwritten. */
  async #removePlaceholder(dataset: string, signal: AbortSignal | undefined): Promise<boolean> {
    await this.#checkUnused(dataset, signal);
    try {
      // Without -r, the command refuses if the dataset has children or snapshots.
      await this.#commands.run(["destroy", dataset], dataset, signal);
      return true;
    } catch (error) {
      if (error instanceof EndpointError && /has children/.test(error.message)) return false;
      throw error;
    }
  }

  /**
   * Throws if a placeholder dataset can be mounted. It was created unmountable, so somebody has put it to use, and may
   * have written to it without making a snapshot.
   */
  async #checkUnused(dataset: string, signal: AbortSignal | undefined): Promise<void> {
    if ((await this.#commands.property("canmount", dataset, signal)) === "off") return;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_CONFLICT",
      `${dataset} was made as an empty placeholder, but can now be mounted: it may have data (to let it be replaced: zfs set canmount=off ${suggestedCommand([dataset])})`,
      { dataset },
    );
  }

  /**
   * Throws unless the dataset is still an unused placeholder without snapshots. ZFS checks that itself for a new
   * stream, but receiving a resumed stream with `-F` would destroy the snapshots.
   */
  async #checkReplaceable(path: string, signal: AbortSignal | undefined): Promise<void> {
    const dataset = this.nameOf(path);
    await this.#checkUnused(dataset, signal);
    if ((await this.dataset(path, signal))?.isPlaceholder === true) return;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_CONFLICT",
      `${dataset} was made as an empty placeholder, but now has snapshots, which the rest of its first stream would destroy`,
      { dataset },
    );
  }

  /**
   * Sets the properties that `zfs receive` has not set. Failures go to `refusals` and are not thrown: the snapshot has
   * arrived, so a retry would find nothing to do and the failure would go unreported.
   */
  async #setLater(
    dataset: string,
    settings: Settings,
    refusals: Map<string, string>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    await Promise.all(
      Object.entries(settings).map(([name, value]) =>
        this.#commands.run(["set", `${name}=${value}`, dataset], dataset, signal).catch((error: unknown) => {
          if (!(error instanceof EndpointError && error.cause instanceof CommandFailedError)) throw error;
          refusals.set(name, error.cause.result.stderr.trim().replace(/^.*': /s, ""));
        }),
      ),
    );
  }

  /**
   * Warns if a replica that should be read-only is writable. It does so at each transfer, because the first warning may
   * have been missed, or another tool may have made the replica.
   */
  async #warnIfWritable(dataset: string, signal: AbortSignal | undefined): Promise<void> {
    if (this.#properties["readonly"] !== "on") return;
    if ((await this.#commands.property("readonly", dataset, signal)) !== "off") return;
    this.#commands.warnings.add(
      `the copy ${dataset} is not read-only, and a write to it stops its replication: ${suggestedCommand(["zfs", "set", "readonly=on", dataset])}`,
    );
  }

  async #checkArrival(path: string, to: DatasetVersion, signal: AbortSignal | undefined): Promise<void> {
    const dataset = this.nameOf(path);
    const arrived = await this.#commands.look(snapshotName(dataset, to.name), signal);
    if (arrived?.get("guid") === to.guid) return;
    // The sent snapshot was not found under its name. Look for its GUID: the target may have had it already under
    // another name.
    const state = await this.dataset(path, signal);
    if (state?.versions.some(({ kind, guid }) => kind === "snapshot" && guid === to.guid)) return;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_MISSING",
      `zfs receive took the stream, but ${dataset} does not have ${JSON.stringify(to.name)} (GUID ${to.guid})`,
      { dataset, guid: to.guid },
    );
  }
}

/** The name of the parent dataset. Undefined for a pool and for its direct children. */
function parentBelowPool(dataset: string): string | undefined {
  const above = dataset.split("/").slice(0, -1);
  return above.length > 1 ? above.join("/") : undefined;
}

function snapshotName(dataset: string, name: string): string {
  return versionName(dataset, { kind: "snapshot", name });
}

function bookmarkName(dataset: string, name: string): string {
  return versionName(dataset, { kind: "bookmark", name });
}

/** Throws if the GUIDs in the stream's header are not those of the step. */
function checkIdentity(header: StreamHeader | undefined, { from, to }: TransferStep, name: string): void {
  if (header === undefined)
    throw new EndpointError("ERR_HOLDFAST_ENDPOINT_CUT", `the stream for ${name} ended before it began`, {
      name,
    });
  if (header.isPackage) return;
  if (header.toGuid === to.guid && header.fromGuid === (from?.guid ?? "0")) return;
  throw new EndpointError(
    "ERR_HOLDFAST_ENDPOINT_MISSING",
    `the stream for ${name} has a different version than planned: a snapshot was replaced by one of the same name; plan anew`,
    { name, expected: to.guid, found: header.toGuid },
  );
}
