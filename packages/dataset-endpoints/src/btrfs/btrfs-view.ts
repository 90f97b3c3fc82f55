/*
 * What an endpoint sees below its root.
 *
 * Looking takes several commands, so callers that ask at the same time share one look, and transfers go by what was seen last. That is safe:
 * btrfs refuses a stream whose base is gone, and each stream says which snapshot it brings. What is to be destroyed is looked up anew.
 */
import { posix } from "node:path";

import { CombinedCommand } from "../commands/combined-command.ts";
import { runCommand } from "../commands/run-command.ts";
import { EndpointError } from "../endpoint-error.ts";
import { advised, type BtrfsCommands } from "./btrfs-commands.ts";
import { shownName } from "./byte-names.ts";
import { findDatasets, type FoundDataset, RECEIVED_FOLDER } from "./find-datasets.ts";
import { type InnerMount, isHidden, MOUNTS_COMMAND, readInnerMounts } from "./inner-mounts.ts";
import { LIST_COMMANDS, readSubvolumes, type Subvolume } from "./list-subvolumes.ts";
import {
  findMountedRoot,
  MOUNT_COMMAND,
  type MountedRoot,
  pathBelow,
  readMountedRoot,
  realFolder,
} from "./mounted-root.ts";
import { createdMsOf } from "./snapshot-names.ts";

/** A snapshot that can be opened. */
export interface Snapshot extends Subvolume {
  /** When it was made, in milliseconds since 1970, by the clock of the machine that made it. */
  readonly createdMs: number;
  readonly openPath: string;
}

/** A dataset as it was seen. */
export interface BtrfsDataset extends Omit<FoundDataset, "snapshots"> {
  /** Those that the mount shows. */
  readonly snapshots: readonly Snapshot[];
}

/** Number that btrfs gives to the top of each file system, which no list has. */
const TOP_ID = 5n;

/** All that a look asks, with zeros in between. To start a command from this process takes longer than each of these runs. */
const LOOK_SCRIPT = [MOUNT_COMMAND, MOUNTS_COMMAND, ...LIST_COMMANDS].join(String.raw` && printf '\0' && `);

/** Callers of one look. */
const CALLERS_MAX = 10_000;

/** What stood below a root when it was looked at, and what this endpoint has done since. */
export class BtrfsView {
  readonly root: MountedRoot;
  readonly datasets: Map<string, BtrfsDataset>;
  /** All of the file system, when it was looked at. */
  readonly subvolumes: readonly Subvolume[];
  readonly mounts: readonly InnerMount[];
  readonly #taken: Set<string>;
  readonly #folders: Set<string>;

  constructor(
    root: MountedRoot,
    datasets: Map<string, BtrfsDataset>,
    { subvolumes, mounts }: Pick<BtrfsView, "subvolumes" | "mounts">,
  ) {
    this.root = root;
    this.subvolumes = subvolumes;
    this.mounts = mounts;
    this.datasets = datasets;
    this.#taken = new Set(subvolumes.flatMap(({ path }) => pathBelow(root.path, path) ?? []));
    this.#folders = new Set([...this.#taken].map((path) => posix.dirname(path)));
  }

  /** True if there is a subvolume in this folder below the root; the folder is there, too, then. */
  isFolder(path: string): boolean {
    return this.#folders.has(path);
  }

  /** True if there is a subvolume at this path below the root. */
  isTaken(path: string): boolean {
    return this.#taken.has(path);
  }

  /** First parts of all paths where subvolumes are. */
  topNames(): ReadonlySet<string> {
    return new Set([...this.#taken].map((path) => path.split("/", 1)[0] ?? ""));
  }

  /** Notes a subvolume that was made since. */
  addTaken(path: string): void {
    this.#taken.add(path);
    this.#folders.add(posix.dirname(path));
  }

  /** Notes a snapshot that was received since. */
  addSnapshot(path: string, snapshot: Snapshot): void {
    const dataset = this.datasets.get(path);
    if (dataset === undefined) return;
    this.datasets.set(path, { ...dataset, snapshots: [...dataset.snapshots, snapshot] });
    this.addTaken(pathBelow(this.root.path, snapshot.path) ?? "");
  }
}

/** Looks at what is below one root. */
export class BtrfsViewer {
  readonly #root: string;
  readonly #commands: BtrfsCommands;
  readonly #looks: CombinedCommand<undefined, BtrfsView | undefined>;
  /** The root without symbolic links. */
  #folder: string | undefined;
  #seen: BtrfsView | undefined;
  /** UUID of a file system's top, by that of its oldest subvolume. */
  readonly #topUuids: Map<string, string> = new Map();
  /** Times of creation that took a command each, by UUID. */
  readonly #createdMs: Map<string, number> = new Map();

  constructor(root: string, commands: BtrfsCommands) {
    this.#root = root;
    this.#commands = commands;
    this.#looks = new CombinedCommand(CALLERS_MAX, async (callers, signal) => {
      this.#seen = await this.#look(signal).catch((error: unknown) => {
        throw advised(error);
      });
      return callers.map(() => this.#seen);
    });
  }

  /** What is there now; undefined if there is no such folder. */
  look(signal: AbortSignal | undefined): Promise<BtrfsView | undefined> {
    return this.#looks.add(undefined, signal);
  }

  /** What was there at the last look, if that is enough; else what is there now. */
  async recall(
    isEnough: (view: BtrfsView) => boolean,
    signal: AbortSignal | undefined,
  ): Promise<BtrfsView | undefined> {
    return this.#seen !== undefined && isEnough(this.#seen) ? this.#seen : this.look(signal);
  }

  /** To be called after a failure, and after changes that the view does not know. */
  forget(): void {
    this.#seen = undefined;
  }

  /** True for a dataset that has no data of its own. A new disk's top is one: there may be others below it, but no files. */
  async isPlaceholder(
    view: BtrfsView,
    { path, subvolume, snapshots }: BtrfsDataset,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    if (snapshots.length > 0) return false;
    if (subvolume === undefined) return true;
    if (path !== "") return false;
    const words = ["find", view.root.folder, "-mindepth", "1", "-maxdepth", "1", "-printf", String.raw`%f\0`];
    const { stdout } = await this.#commands.run(words, signal);
    const leading = view.topNames();
    return stdout
      .split("\0")
      .slice(0, -1)
      .every((name) => leading.has(name));
  }

  /** Makes a dataset's folder with its parents, and in it the one for received snapshots. Does so on btrfs only. */
  async makeReceiver(
    path: string,
    view: BtrfsView | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const folder = posix.join(this.#root, path);
    if (view === undefined) {
      const options = this.#commands.optionsOf(signal);
      let parent = folder;
      while ((await realFolder(parent, options)) === undefined) parent = posix.dirname(parent);
      await findMountedRoot(parent, options);
    } else await this.#checkInside(folder, view.root.folder, signal);
    await this.#commands.run(["mkdir", "-p", "--", folder], signal);
    await this.#commands.makeSubvolume(posix.join(folder, RECEIVED_FOLDER), signal);
    if (view === undefined) return;
    const known = view.datasets.get(path) ?? { path, snapshots: [], underWay: [] };
    view.datasets.set(path, { ...known, isReceiver: true });
    view.addTaken(posix.join(path, RECEIVED_FOLDER));
  }

  /** Folders are made as root, and a link on the way may lead anywhere. */
  async #checkInside(folder: string, root: string, signal: AbortSignal | undefined): Promise<void> {
    const { stdout } = await this.#commands.run(["realpath", "-m", "-z", "--", folder], signal);
    if (pathBelow(root, stdout.slice(0, -1)) !== undefined) return;
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_NAME",
      `a link leads from ${folder} out of ${root}: a dataset cannot be created there`,
      { folder },
    );
  }

  async #look(signal: AbortSignal): Promise<BtrfsView | undefined> {
    const options = this.#commands.optionsOf(signal);
    const folder = this.#folder ?? (await realFolder(this.#root, options));
    if (folder === undefined) return undefined;
    let root: MountedRoot;
    let subvolumes: readonly Subvolume[];
    let mounts: readonly InnerMount[];
    try {
      const { stdout } = await runCommand(["sh", "-c", LOOK_SCRIPT, "sh", folder], options);
      const [mount = "", mountinfo = "", ...lists] = stdout.split("\0");
      root = readMountedRoot(folder, mount);
      mounts = readInnerMounts(root, mountinfo);
      subvolumes = readSubvolumes(lists);
    } catch (error) {
      this.#folder = undefined;
      // By itself, each command says best what is wrong: no btrfs at this place, or none installed.
      await findMountedRoot(folder, options);
      await runCommand(["btrfs", "subvolume", "list", folder], options);
      throw error;
    }
    this.#folder = folder;
    const all = root.path === "" ? [await this.#top(folder, subvolumes, signal), ...subvolumes] : subvolumes;
    const datasets = new Map<string, BtrfsDataset>();
    const found = findDatasets(root.path, all);
    for (const [truePath, dataset] of found) {
      const path = shownName(truePath);
      // A snapshot of a hidden subvolume's path would be one of what is mounted there.
      if (isHidden(mounts, truePath) || (path !== truePath && (found.has(path) || datasets.has(path))))
        continue;
      datasets.set(path, {
        ...dataset,
        path,
        snapshots: await this.#visible(dataset.snapshots, root, signal),
      });
    }
    return new BtrfsView(root, datasets, { subvolumes, mounts });
  }

  async #visible(
    snapshots: readonly Subvolume[],
    root: MountedRoot,
    signal: AbortSignal,
  ): Promise<readonly Snapshot[]> {
    const visible: Snapshot[] = [];
    for (const snapshot of snapshots) {
      const openPath = root.openPath(snapshot.path);
      if (openPath === undefined) continue;
      const createdMs = createdMsOf(snapshot) ?? (await this.#askForTime(snapshot, openPath, signal));
      visible.push({ ...snapshot, openPath, createdMs });
    }
    return visible;
  }

  /** The list leaves out times of what is no snapshot here: the first one of a line that another tool received. */
  async #askForTime({ uuid }: Subvolume, openPath: string, signal: AbortSignal): Promise<number> {
    const known = this.#createdMs.get(uuid);
    if (known !== undefined) return known;
    const text = (await this.#commands.show(openPath, signal)).get("Creation time") ?? "";
    const createdMs = Date.parse(text.replace(/^(\S+) (\S+) ([+-]\d\d)(\d\d)$/, "$1T$2$3:$4"));
    this.#createdMs.set(uuid, createdMs);
    return createdMs;
  }

  async #top(folder: string, [oldest]: readonly Subvolume[], signal: AbortSignal): Promise<Subvolume> {
    const key = oldest?.uuid ?? "";
    const uuid = this.#topUuids.get(key) ?? (await this.#commands.show(folder, signal)).get("UUID") ?? "";
    if (key !== "") this.#topUuids.set(key, uuid);
    return { id: TOP_ID, uuid, path: "", isReadOnly: false };
  }
}
