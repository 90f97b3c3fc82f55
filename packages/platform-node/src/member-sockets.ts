/*
 * Unix sockets of members, in the folder of their volume's file.
 *
 * Containers that share a folder have networks and process ids of their own, and one kernel. A socket in that folder connects
 * them. It also proves a death, where process ids say nothing. The kernel closes the sockets of a process when its last
 * thread has left its last system call, and whoever closes a socket before that, Node.js included, removes its file first. So a file that
 * refuses connections, and is still there afterwards, was left by a process that cannot write any more.
 *
 * That holds for who sees the same file system through the same kernel. The name holds the file's identity, which differs for a view
 * through another file system. If the process ran on another start of the kernel, that start is over: a file system on a disk of this host
 * is mounted by one kernel at a time. Of file systems on other disks nothing is said then.
 *
 * Without a boot id it is not known which start of the kernel a process ran on, and on a disk of this host both cases hold. But the kernels
 * of macOS and BSD also refuse a connection when the queue of a socket is full (`unp_connect`), as that of a paused process may be. There
 * the process id must be free too.
 */
import { createHash } from "node:crypto";
import { type BigIntStats, lstatSync, realpathSync } from "node:fs";
import { lstat, open, opendir, readdir, realpath } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type ByteStream,
  hexId,
  isBootless,
  isTraceable,
  type Logger,
  type MemberSocket,
  type MemberSockets,
  type ProcessIdentity,
  type Processes,
  type SharedFiles,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { systemCode } from "./failures.ts";
import { isThere, nodeProcesses } from "./fence-process.ts";
import { isRemoved, LastingSocket } from "./lasting-socket.ts";
import { isAnswered } from "./listening.ts";
import { foldersOfOpenFiles } from "./open-files.ts";
import { namespaceOf } from "./process-identity.ts";
import { nodeRandom } from "./random.ts";
import { NodeSharedFiles, SHARED_FILE_SUFFIX } from "./shared-files.ts";
import type { NodeTransport } from "./transport.ts";

/** A socket that is younger may belong to a process that has bound it and does not listen yet. */
const LEFT_OVER_AGE_MS = 1000;

/** Where the sockets of a volume are. */
export interface VolumeFile {
  /** Path of the volume's file. */
  readonly path: string;
  /** The file itself, the same by every path that leads to it and different for a copy. */
  readonly identity: string;
  /** True if its file system is on a disk of this host. */
  readonly isOnLocalDisk: boolean;
  /** The identity in the names of sockets that earlier releases have left. */
  readonly formerIdentity?: string;
  /** The boot id, if other hosts see the folder too. Their sockets lead nowhere, so they are only tidied, and never dialled. */
  readonly kernel?: string;
  /** False if a socket in its folder may refuse connections while it is open. Default true. */
  readonly provesEnds?: boolean;
  /** lstat(2) on another thread, for a folder that may wait for a network. By default the calling thread looks, as it does to connect. */
  readonly statLink?: ((path: string) => Promise<BigIntStats>) | undefined;
}

/** What {@link NodeMemberSockets} works with. */
export interface SocketPorts {
  readonly transport: NodeTransport;
  readonly log: Logger;
}

/** Sockets beside a volume's file, and what they tell of processes that this one cannot see. */
export class NodeMemberSockets implements MemberSockets {
  /** The processes of this host, and those of other containers that had a socket here. */
  readonly processes: Processes;
  /** Undefined unless all who can open a file in the folder under one boot id share its page cache. */
  readonly sharedFiles: SharedFiles | undefined;
  readonly #folder: string;
  readonly #isOnLocalDisk: boolean;
  readonly #provesEnds: boolean;
  readonly #statLink: VolumeFile["statLink"];
  readonly #prefix: string;
  /** Also those of earlier releases. */
  readonly #prefixes: readonly string[];
  readonly #suffix: string;
  readonly #transport: NodeTransport;
  readonly #log: Logger;
  /** Undefined if the sockets have a folder of their own. */
  #volumePath: string | undefined;

  private constructor(folder: string, file: Omit<VolumeFile, "path">, { transport, log }: SocketPorts) {
    const { identity, formerIdentity = identity, isOnLocalDisk, provesEnds = true } = file;
    this.#folder = folder;
    this.#isOnLocalDisk = isOnLocalDisk;
    this.#provesEnds = provesEnds;
    this.#statLink = file.statLink;
    this.#prefix = prefixOf(identity);
    this.#prefixes = [...new Set([this.#prefix, prefixOf(formerIdentity)])];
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

  /** Sockets beside a file; undefined beside anything else. */
  static async beside(
    file: VolumeFile,
    transport: NodeTransport,
    log: Logger,
  ): Promise<NodeMemberSockets | undefined> {
    // Without the thread pool, which may be full. The socket is bound in this folder on the calling thread too.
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

  /** True if the member's socket takes a connection, so its process lives. */
  async answers(rid: bigint): Promise<boolean> {
    const path = this.#pathOf(rid);
    return (await socketAt(path, this.#statLink)) !== undefined && (await isAnswered(path));
  }

  async listen(rid: bigint, accept: (stream: ByteStream) => void): Promise<MemberSocket | undefined> {
    const path = this.#pathOf(rid);
    try {
      return await LastingSocket.open({
        path,
        draftPath: this.#pathOf(nodeRandom.u64()),
        neededPath: this.#volumePath ?? this.#folder,
        accept,
        // The member need not wait: a socket that a loss of power takes away only proves nothing.
        onMade: () => void (this.#isOnLocalDisk && this.#syncFolder()),
        transport: this.#transport,
        log: this.#log,
      });
    } catch (error) {
      const facts = { event: "member.socket-unavailable", path, err: error };
      this.#log.info(facts, "no socket beside the volume: only this member's address reaches it");
      return undefined;
    }
  }

  async addressOf(rid: bigint): Promise<string | undefined> {
    const path = this.#pathOf(rid);
    return (await socketAt(path, this.#statLink)) === undefined ? undefined : `unix:${path}`;
  }

  async tidy(isNeeded: (rid: bigint) => boolean): Promise<void> {
    try {
      for await (const { name } of await opendir(this.#folder)) {
        const rid = this.#ridOf(name);
        if (rid !== undefined && !isNeeded(rid)) await this.#removeIfLeftOver(join(this.#folder, name));
        // A server that was killed had no time to hide it. A living one makes another for the next reader.
        if (name.startsWith(this.#prefix) && name.endsWith(SHARED_FILE_SUFFIX))
          await isRemoved(join(this.#folder, name), this.#log);
      }
    } catch (error) {
      const facts = { event: "member.socket-stays", folder: this.#folder, err: error };
      this.#log.info(facts, "sockets of dead members stay beside the volume");
    }
  }

  async #syncFolder(): Promise<void> {
    try {
      const folder = await open(this.#folder, "r");
      await folder.sync().finally(() => folder.close());
    } catch (error) {
      const facts = { event: "member.socket-unavailable", path: this.#folder, err: error };
      this.#log.info(facts, "the socket beside the volume may not outlast a loss of power");
    }
  }

  async #removeIfLeftOver(path: string): Promise<void> {
    const socket = await socketAt(path, this.#statLink);
    const isOld = socket !== undefined && wallClockMs() - Number(socket.mtimeMs) > LEFT_OVER_AGE_MS;
    if (isOld && !(await isAnswered(path))) await isRemoved(path, this.#log);
  }

  async #isDead(process: ProcessIdentity, rid: bigint): Promise<boolean> {
    if (!this.#provesEnds || !this.#isSocketProof(process)) return false;
    for (const prefix of this.#prefixes) {
      const path = this.#pathOf(rid, prefix);
      const socket = await socketAt(path, this.#statLink);
      if (socket !== undefined)
        return !(await isAnswered(path)) && (await socketAt(path, this.#statLink))?.ino === socket.ino;
    }
    return false;
  }

  /** True if a socket that refuses connections proves the end of this process. */
  #isSocketProof(other: ProcessIdentity): boolean {
    const { own } = nodeProcesses;
    if (!isTraceable(own) || !isTraceable(other)) return false;
    if (isBootless(own) || isBootless(other))
      return this.#isOnLocalDisk && (process.platform === "linux" || !isThere(other.pid));
    // What /proc shows is for /proc to tell.
    return other.bootId === own.bootId ? namespaceOf(other) !== namespaceOf(own) : this.#isOnLocalDisk;
  }

  #pathOf(rid: bigint, prefix: string = this.#prefix): string {
    return join(this.#folder, `${prefix}${hexId(rid)}${this.#suffix}.sock`);
  }

  #ridOf(name: string): bigint | undefined {
    const prefix = this.#prefixes.find((known) => name.startsWith(known));
    const digits = prefix === undefined ? "" : name.slice(prefix.length);
    return /^[0-9a-f]{16}(-[0-9a-f]{8})?\.sock$/.test(digits)
      ? BigInt(`0x${digits.slice(0, 16)}`)
      : undefined;
  }
}

/**
 * Connects to each member that has a socket beside the file, which wakes one that rests.
 *
 * @param rids - They serve where the folder cannot be listed.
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
  const nameOf = (rid: bigint): string => `${prefix}${hexId(rid)}.sock`;
  const names = await readdir(folder).catch((error: unknown) => {
    if (systemCode(error) !== "EACCES") throw error;
    return rids.map(nameOf);
  });
  for (const name of names) if (name.startsWith(prefix)) await isAnswered(join(folder, name));

  for (const [rid, process] of members) {
    if ((await socketAt(join(folder, nameOf(rid)), statInPool)) !== undefined) continue;
    for (const other of await foldersOfOpenFiles(process)) {
      const path = join(other, nameOf(rid));
      if ((await socketAt(path, statInPool)) !== undefined) await isAnswered(path);
    }
  }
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

/** Undefined when there is no socket, or none that this user may see. */
async function socketAt(path: string, statLink: VolumeFile["statLink"]): Promise<BigIntStats | undefined> {
  try {
    const facts = statLink === undefined ? lstatSync(path, { bigint: true }) : await statLink(path);
    return facts.isSocket() ? facts : undefined;
  } catch {
    return undefined;
  }
}
