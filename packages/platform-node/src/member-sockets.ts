/*
 * Unix sockets of members, in the folder of their volume's file.
 *
 * Containers that share a folder have networks and process ids of their own, and one kernel. A socket in that folder connects
 * them. It also proves a death, where process ids say nothing. The kernel closes the sockets of a process when its last
 * thread has left its last system call, and whoever closes a socket before that, Node.js included, removes its file first. So a file that
 * refuses connections, and is still there afterwards, was left by a process that cannot write any more.
 *
 * That proof holds for a process that sees the same file system through the same kernel. The socket's name contains the identity of the
 * volume's file, which differs for a view through another file system. If the owner of the socket ran under another boot of the kernel,
 * that boot has ended, because a file system on a local disk is mounted by one kernel at a time. For file systems on other disks, nothing
 * can be concluded in that case.
 *
 * Without a boot id it is not known under which boot a process ran, but on a local disk the proof holds for the same boot and for an
 * earlier one. But the kernels of macOS and BSD also refuse a connection when the queue of a socket is full (`unp_connect`), as that of a
 * paused process may be. There the process id must be free too.
 *
 * Outside of containers a member has a *sign* in place of its socket: a plain file that it keeps open (member-sign.ts).
 */
import { createHash } from "node:crypto";
import { type BigIntStats, lstatSync, realpathSync } from "node:fs";
import { lstat, opendir, readdir, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type {
  ByteStream,
  Logger,
  MemberSocket,
  MemberSockets,
  Processes,
  ProcessIdentity,
  SharedFiles,
} from "@holdfast/environment";
import { codeOf, hexId, isBootless, isTraceable, unlessError } from "@holdfast/environment/stable";
import { wallClockMs } from "@holdfast/environment/real-time";
import { currentHost } from "@holdfast/host";
import { isThere, namespaceOf } from "@holdfast/host/stable";
import { isRemoved, LastingSocket, type LastingSocketOptions } from "./lasting-socket.ts";
import { isAnswered, isListening } from "./listening.ts";
import { ENTRY_SUFFIX, entryAt, knock, LocalEntries } from "./member-entries.ts";
import { isClosedHere, readSign } from "./member-sign.ts";
import { nodeProcesses } from "./node-processes.ts";
import { foldersOfOpenFiles } from "./open-files.ts";
import { nodeRandom } from "./random.ts";
import { NodeSharedFiles, SHARED_FILE_SUFFIX } from "./shared-files.ts";
import { pathAside, pathBehindSign, SignedSocket } from "./signed-socket.ts";
import type { NodeTransport } from "./transport.ts";

/**
 * The least age at which a socket file that refuses connections counts as left over. A younger one may belong to a
 * process that has bound it and does not listen yet.
 */
const LEFT_OVER_AGE_MS = 1000;

/** Where the sockets of a volume are. */
export interface VolumeFile {
  /** Path of the volume's file. */
  readonly path: string;
  /** Identifies the file. The value is the same for every path to the file, and different for a copy. */
  readonly identity: string;
  /** True if its file system is on a disk of this host. */
  readonly isOnLocalDisk: boolean;
  /** The boot id, if other hosts share the folder. Sockets of other hosts are unreachable, so they are only cleaned up, never dialled. */
  readonly kernel?: string;
  /**
   * Whether a refused connection to a member's socket proves that the member has ended. It is false where a socket in
   * the volume's folder may refuse connections although it is open. Default true.
   */
  readonly provesEnds?: boolean;
  /**
   * If true, a member on Linux puts a plain marker file into the folder, and a socket only once a container needs one.
   * `fs.cp` cannot copy a folder in which a killed process has left a socket.
   */
  readonly prefersSigns?: boolean;
  /** Runs lstat(2) on another thread, for a folder that may block on a network. By default the calling thread runs it, as it does connect. */
  readonly statLink?: ((path: string) => Promise<BigIntStats>) | undefined;
}

/** What {@link NodeMemberSockets} works with. */
export interface SocketPorts {
  readonly transport: NodeTransport;
  readonly log: Logger;
}

/** The sockets beside a volume's file. They also show whether processes that this process cannot see have ended. */
export class NodeMemberSockets implements MemberSockets {
  /** The processes of this host, and those of other containers that had a socket here. */
  readonly processes: Processes;
  /**
   * Files in this folder through which the processes of one host share data. Undefined unless all processes that can
   * open such a file under one boot id share its page cache.
   */
  readonly sharedFiles: SharedFiles | undefined;
  readonly #folder: string;
  readonly #isOnLocalDisk: boolean;
  readonly #provesEnds: boolean;
  readonly #prefersSigns: boolean;
  readonly #statLink: VolumeFile["statLink"];
  readonly #prefix: string;
  readonly #suffix: string;
  readonly #transport: NodeTransport;
  readonly #log: Logger;
  /** Undefined if the sockets have a folder of their own. */
  #volumePath: string | undefined;

  private constructor(folder: string, file: Omit<VolumeFile, "path">, { transport, log }: SocketPorts) {
    const { identity, isOnLocalDisk, provesEnds = true } = file;
    this.#folder = folder;
    this.#isOnLocalDisk = isOnLocalDisk;
    this.#provesEnds = provesEnds;
    this.#prefersSigns = file.prefersSigns ?? false;
    this.#statLink = file.statLink;
    this.#prefix = prefixOf(identity);
    this.#suffix = file.kernel === undefined ? "" : `-${digestOf(file.kernel).slice(0, 8)}`;
    this.#transport = transport;
    this.#log = log;
    const { bootId } = nodeProcesses.own;
    const isOfOneKernel = provesEnds && (bootId !== "" || isOnLocalDisk);
    this.sharedFiles = isOfOneKernel
      ? new NodeSharedFiles({ folder, prefix: this.#prefix, bootId }, log)
      : undefined;
    this.processes = {
      own: nodeProcesses.own,
      hasGuard: nodeProcesses.hasGuard,
      activityOf: nodeProcesses.activityOf,
      isGone: async (process, rid) =>
        (await nodeProcesses.isGone(process)) || (rid !== undefined && (await this.#isDead(process, rid))),
    };
  }

  /** Returns the sockets beside a regular file; undefined if the path is not a regular file. */
  static async beside(
    file: VolumeFile,
    transport: NodeTransport,
    log: Logger,
  ): Promise<NodeMemberSockets | undefined> {
    // These calls are synchronous, because the thread pool may be full. The socket, too, is bound in this folder on the
    // calling thread.
    const path = realpathSync.native(file.path);
    if (!lstatSync(path).isFile()) return undefined;
    const sockets = new NodeMemberSockets(dirname(path), file, { transport, log });
    sockets.#volumePath = path;
    return sockets;
  }

  /** Sockets in a folder of their own, for a disk or a file whose folder the members do not share. */
  static inFolder(folder: string, volume: Omit<VolumeFile, "path">, ports: SocketPorts): NodeMemberSockets {
    return new NodeMemberSockets(folder, volume, ports);
  }

  /** True if every process that sees the volume's folder can connect to these sockets, so that {@link wakeMembers} reaches them. */
  get areBesideVolume(): boolean {
    return this.#volumePath !== undefined && this.#provesEnds;
  }

  /** True if the member's socket accepts a connection, which shows that its process is alive. */
  async answers(rid: bigint): Promise<boolean> {
    const path = this.#pathOf(rid);
    const entry = await entryAt(path, this.#statLink);
    return entry !== undefined && (await knock(path, entry));
  }

  /** The members that {@link answers} is true for. None if the folder cannot be listed. */
  async answering(): Promise<readonly bigint[]> {
    const rids: bigint[] = [];
    for (const rid of await this.#listed()) if (await this.answers(rid)) rids.push(rid);
    return rids;
  }

  /** True if this member has a socket here, and no other has one. Each member makes its socket before it votes. */
  async isOnly(rid: bigint): Promise<boolean> {
    const rids = await this.#listed();
    return rids.size === 1 && rids.has(rid);
  }

  async listen(rid: bigint, accept: (stream: ByteStream) => void): Promise<MemberSocket | undefined> {
    const options: LastingSocketOptions = {
      path: this.#pathOf(rid),
      draftPath: this.#pathOf(nodeRandom.u64()),
      neededPath: this.#volumePath ?? this.#folder,
      accept,
      isLocal: this.#isOnLocalDisk,
      // The member does not wait for the sync. If a power loss removes the entry, only the proof of the member's death
      // is lost.
      onMade: () => void (this.#isOnLocalDisk && this.#syncFolder()),
      transport: this.#transport,
      log: this.#log,
    };
    const place = currentHost().sockets.place();
    const wantsSign = place === "apart" || (place === "either" && this.#prefersSigns && this.areBesideVolume);
    const entries = new LocalEntries(this.#folder, this.#prefix);
    const requestPath = place === "apart" ? undefined : entries.requestPath;
    const signed = wantsSign
      ? await this.#tolerating(options, SignedSocket.open({ ...options, requestPath }))
      : undefined;
    const socket =
      signed ??
      (place === "apart" ? undefined : await this.#tolerating(options, LastingSocket.open(options)));
    // Each member creates its entry in the folder before it checks those of the others. So of two members that start
    // together, at least one sees the other.
    if (signed !== undefined && place === "either" && (await entries.areSocketsWanted()))
      await signed.replaceSign();
    if (this.areBesideVolume) await entries.requestSockets();
    return socket;
  }

  async addressOf(rid: bigint): Promise<string | undefined> {
    const path = this.#pathOf(rid);
    const entry = await entryAt(path, this.#statLink);
    if (entry === undefined) return undefined;
    return entry.isSocket() ? `unix:${path}` : `local:${basename(path)}`;
  }

  async tidy(
    isNeeded: (rid: bigint) => boolean,
    isNeededNow?: (rid: bigint) => Promise<boolean>,
  ): Promise<void> {
    try {
      for await (const { name } of await opendir(this.#folder)) {
        const rid = this.#ridOf(name);
        if (rid !== undefined && !isNeeded(rid))
          await this.#removeIfLeftOver(join(this.#folder, name), () => isNeededNow?.(rid));
        // Removes a shared file that a killed server had no time to unlink. A running server creates another for the
        // next reader.
        if (name.startsWith(this.#prefix) && name.endsWith(SHARED_FILE_SUFFIX))
          await isRemoved(join(this.#folder, name), this.#log);
        if (name.endsWith("sockets-wanted")) new LocalEntries(this.#folder, this.#prefix).dropRequest();
      }
    } catch (error) {
      const facts = { event: "member.socket-stays", folder: this.#folder, err: error };
      this.#log.info(facts, "sockets of dead members stay beside the volume");
    }
  }

  async #listed(): Promise<ReadonlySet<bigint>> {
    const names = (await unlessError(readdir(this.#folder), "EACCES", "EPERM")) ?? [];
    return new Set(names.flatMap((name) => this.#ridOf(name) ?? []));
  }

  async #tolerating<T>({ path }: LastingSocketOptions, opening: Promise<T>): Promise<T | undefined> {
    try {
      return await opening;
    } catch (error) {
      this.#log.info(
        { event: "member.socket-unavailable", path, err: error },
        "no socket beside the volume: other containers cannot reach this member",
      );
      return undefined;
    }
  }

  async #syncFolder(): Promise<void> {
    try {
      await currentHost().files.syncFolder(this.#folder);
    } catch (error) {
      const facts = { event: "member.socket-unavailable", path: this.#folder, err: error };
      this.#log.info(facts, "the socket beside the volume may not outlast a loss of power");
    }
  }

  async #removeIfLeftOver(path: string, isNeeded: () => Promise<boolean> | undefined): Promise<void> {
    const entry = await entryAt(path, this.#statLink);
    const isOld = entry !== undefined && wallClockMs() - Number(entry.mtimeMs) > LEFT_OVER_AGE_MS;
    if (!isOld || (await knock(path, entry)) || (await isNeeded()) === true) return;
    if (entry.isFile() && currentHost().sockets.areNamesFiles)
      await isRemoved(pathBehindSign(path), this.#log);
    await isRemoved(path, this.#log);
  }

  async #isDead(other: ProcessIdentity, rid: bigint): Promise<boolean> {
    if (!this.#provesEnds || !isTraceable(nodeProcesses.own) || !isTraceable(other)) return false;
    const path = this.#pathOf(rid);
    const entry = await entryAt(path, this.#statLink);
    // A plain file in place of a socket is a marker that its member keeps open. A tool that restores or syncs files
    // may have replaced the marker of a running member with a copy, so the member counts as dead only if a connection
    // to it fails too.
    if (entry?.isFile() === true) return this.#isSignProof(path, other) && !(await knock(path, entry));
    // A member moves its marker file aside while it creates its socket at the same path. So the socket is looked up
    // first, and the moved marker second: if the socket existed and the moved marker is gone now, the socket has
    // begun to listen.
    if ((await entryAt(pathAside(path), this.#statLink)) !== undefined)
      return this.#isSignProof(pathAside(path), other);
    return (
      entry !== undefined &&
      this.#isSocketProof(other) &&
      !(await isAnswered(path)) &&
      (await entryAt(path, this.#statLink))?.ino === entry.ino
    );
  }

  #isSignProof(path: string, other: ProcessIdentity): boolean {
    const { own } = nodeProcesses;
    // LXC gives a container its own boot id. So only a process outside of containers may conclude that another boot id
    // means an earlier boot.
    const isOfEarlierBoot = !isBootless(own) && !isBootless(other) && other.bootId !== own.bootId;
    if (isOfEarlierBoot) return this.#isOnLocalDisk && currentHost().sockets.place() !== "folder";
    const sign = readSign(path);
    if (typeof sign !== "object") return sign === "released" && this.#isOnLocalDisk;
    const isOfThisProcess =
      other.pid === own.pid && other.bootId === own.bootId && namespaceOf(other) === namespaceOf(own);
    // Without a file lock and a boot id, the only proof of death is that the process id is free.
    const isFree = isBootless(own) && isBootless(other) && this.#isOnLocalDisk && !isThere(other.pid);
    return isFree || (isOfThisProcess && isClosedHere(path, sign));
  }

  /** True if a socket that refuses connections proves the end of this process. */
  #isSocketProof(other: ProcessIdentity): boolean {
    const { own } = nodeProcesses;
    if (isBootless(own) || isBootless(other))
      return this.#isOnLocalDisk && (currentHost().sockets.refusesOnlyWhenClosed || !isThere(other.pid));
    // Within one boot and one pid namespace, /proc decides whether a process has ended, and the socket does not.
    return other.bootId === own.bootId ? namespaceOf(other) !== namespaceOf(own) : this.#isOnLocalDisk;
  }

  #pathOf(rid: bigint): string {
    return join(this.#folder, `${this.#prefix}${hexId(rid)}${this.#suffix}${ENTRY_SUFFIX}`);
  }

  #ridOf(name: string): bigint | undefined {
    const digits = name.startsWith(this.#prefix) ? name.slice(this.#prefix.length) : "";
    return /^[0-9a-f]{16}(-[0-9a-f]{8})?\.sock$/.test(digits)
      ? BigInt(`0x${digits.slice(0, 16)}`)
      : undefined;
  }
}

/**
 * Connects to each member that has a socket beside the file, which wakes an idle member whose timers are stopped.
 *
 * @param rids - The members to connect to if the folder cannot be listed.
 * @param members - Their processes by rid. A member that has opened the file by another name, such as a hard link or a bind mount, has its
 * socket beside that name.
 */
export async function wakeMembers(
  file: Pick<VolumeFile, "path" | "identity">,
  rids: readonly bigint[],
  members: ReadonlyMap<bigint, ProcessIdentity> = new Map(),
): Promise<void> {
  const folder = dirname(await realpath(file.path));
  const prefix = prefixOf(file.identity);
  const nameOf = (rid: bigint): string => `${prefix}${hexId(rid)}${ENTRY_SUFFIX}`;
  await new LocalEntries(folder, prefix).requestSockets();
  const names = await readdir(folder).catch((error: unknown) => {
    // If the folder cannot be listed, the socket names are derived from the member ids that the caller gave.
    if (codeOf(error) === undefined) throw error;
    return rids.map(nameOf);
  });
  for (const name of names)
    if (name.startsWith(prefix) && name.endsWith(ENTRY_SUFFIX)) await wake(join(folder, name));

  for (const [rid, process] of members) {
    const path = join(folder, nameOf(rid));
    if ((await entryAt(path, statInPool)) !== undefined || (await isListening(pathBehindSign(path))))
      continue;
    for (const other of await foldersOfOpenFiles(process)) await wake(join(other, nameOf(rid)));
  }
}

async function wake(path: string): Promise<void> {
  const entry = await entryAt(path, statInPool);
  if (entry !== undefined) await knock(path, entry);
}

function statInPool(path: string): Promise<BigIntStats> {
  return lstat(path, { bigint: true });
}

function prefixOf(identity: string): string {
  return `.holdfast-${digestOf(identity).slice(0, 16)}-`;
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
