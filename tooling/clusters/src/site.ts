/*
 * What a run needs of a place: hosts that share a disk, and the faults of its storage.
 */
import type { Channel } from "./channel.ts";
import type { Hub } from "./hub.ts";
import type { Lab } from "./lab.ts";

/** One machine. It is off at first. */
export interface Host {
  readonly name: string;
  /** Its IPv4 address in the hub. Its member listens there. */
  readonly address: string;
  /** The volume, as this host opens it. */
  readonly url: string;
  /** Further options of `openVolume`, such as the fence. They travel as JSON. */
  readonly options?: Readonly<Record<string, unknown>>;
  /** Starts it with a new boot id, and resolves when it has the disk. */
  boot(): Promise<void>;
  /** Starts `WORKER_PROGRAM`, without arguments; once in each boot. */
  startWorker(): Promise<Channel>;
  /** Ends it at once, frozen or not. It says nothing more to its peers or to the storage. */
  losePower(): Promise<void>;
  freeze(): void;
  thaw(): void;
}

/** Something that goes wrong for a while. */
export interface Fault {
  /** Its name in the report, such as "storage stalls". */
  readonly kind: string;
  /** True if its round has no second fault. */
  readonly isAlone?: boolean;
  /** Begins it, and returns the function that ends it. `pick(n)` draws 0 … n − 1 from the run's seed. */
  begin(pick: (count: number) => number): Promise<() => Promise<void>>;
}

/** A running place with an empty disk of at least 512 MiB. Its lab removes it. */
export interface Site {
  readonly hosts: readonly Host[];
  /** The volume as this process opens it, for `mkfs` and `check`. It is used only while all hosts are off. */
  readonly url: string;
  /** Multiplies the members' times, and the lengths of faults. */
  readonly timingFactor: number;
  /** What confirms deaths: the name of the fence in the hosts' options, or "operator" if the run must do it. */
  readonly fence: string;
  /** True if the hosts see the files of this machine. They then send a continuous backup to a folder. */
  readonly sharesFiles?: boolean;
  /** Faults of the storage. At most one of them is under way at a time. */
  readonly faults: readonly Fault[];
  /**
   * Copies the disk while all hosts are frozen. Returns the function that puts the copy back while all hosts are off.
   * That is the planted fault: storage that loses acknowledged writes.
   */
  remember(): Promise<() => Promise<void>>;
}

/** How to get a site. */
export interface SitePlan {
  /** The programs that it needs, each with its Debian package. */
  readonly programs: Readonly<Record<string, string>>;
  start(lab: Lab, hub: Hub): Promise<Site>;
}
