/*
 * A member's socket, which is made again when a cleaner of old files has removed it.
 *
 * A file that refuses connections proves a death (member-sockets.ts), so no such file may ever have the member's name while it lives:
 *
 *   - A socket refuses between `bind` and `listen`. A replacement therefore listens under another name, and is renamed afterwards.
 *   - When a thread ends, Node.js closes its listeners in the order of their making, and first removes the name that each was bound to. The
 *     first listener therefore stays open without its file: it removes the member's name before a replacement closes.
 *   - A replacement stays open until the next one has its place, so that the two never have the same inode.
 */
import { chmodSync, existsSync } from "node:fs";
import { lstat, rename, unlink } from "node:fs/promises";
import type { ByteStream, Cancel, Logger, MemberSocket } from "@holdfast/environment";
import { codeOf, unlessError } from "@holdfast/environment/stable";
import { repeatTogether } from "./shared-timers.ts";
import type { NodeListener, NodeTransport } from "./transport.ts";

/** Whoever can enter the folder may connect, as to an address of loopback: a session opens with a proof of the volume's key. */
const SOCKET_MODE = 0o666;

/** A look is one system call. A watch would take one of the 128 instances of inotify that a user has. */
export const LOOK_EVERY_MS = 2000;

/** Options of {@link LastingSocket}. */
export interface LastingSocketOptions {
  readonly path: string;
  /** A free name in the same folder, which is tidied if the process is killed while it has it. */
  readonly draftPath: string;
  /** While this is missing, somebody deletes the whole folder, and the socket is not made again. */
  readonly neededPath: string;
  /** False if a call on the folder may block on a network. */
  readonly isLocal: boolean;
  readonly accept: (stream: ByteStream) => void;
  /** Called each time that the socket's file was made. */
  readonly onMade: () => void;
  readonly transport: NodeTransport;
  readonly log: Logger;
}

/** The socket of one member. */
export class LastingSocket implements MemberSocket {
  readonly #options: LastingSocketOptions;
  readonly #first: NodeListener;
  #replacement: NodeListener | undefined;
  readonly #stopLooks: Cancel;
  #looking: Promise<void> | undefined;
  #hasFailed = false;

  private constructor(options: LastingSocketOptions, first: NodeListener) {
    this.#options = options;
    this.#first = first;
    this.#stopLooks = repeatTogether(LOOK_EVERY_MS, () => {
      // A call in the thread pool would wake two threads.
      if (!options.isLocal || !existsSync(options.path))
        this.#looking ??= this.#look().finally(() => (this.#looking = undefined));
    });
  }

  /** Listens. No other process may know the member yet. @throws the error of the transport, or of the file system. */
  static async open(options: LastingSocketOptions): Promise<LastingSocket> {
    const first = await options.transport.listen(`unix:${options.path}`, options.accept);
    chmodSync(options.path, SOCKET_MODE);
    options.onMade();
    return new LastingSocket(options, first);
  }

  /** A socket whose file stays must stay too: closed, it would say that its process is dead. */
  async close(): Promise<void> {
    this.#stopLooks();
    await this.#looking;
    if (!(await isRemoved(this.#options.path, this.#options.log))) return this.leaveBehind();
    await Promise.all([this.#first.close(), this.#replacement?.close()]);
  }

  leaveBehind(): void {
    this.#first.unref();
  }

  async #look(): Promise<void> {
    const { path, neededPath, log } = this.#options;
    try {
      if (!(await isMissing(path)) || (await isMissing(neededPath))) return;
      await this.#replace();
      this.#hasFailed = false;
      log.info({ event: "member.socket-renewed", path }, "the socket was removed, and is made again");
    } catch (error) {
      const facts = { event: "member.socket-unavailable", path, err: error };
      if (!this.#hasFailed) log.info(facts, "the socket beside the volume cannot be made again yet");
      this.#hasFailed = true;
    }
  }

  async #replace(): Promise<void> {
    const { path, draftPath, transport, accept, onMade } = this.#options;
    const listener = await transport.listen(`unix:${draftPath}`, accept);
    listener.unref();
    try {
      chmodSync(draftPath, SOCKET_MODE);
      await rename(draftPath, path);
    } catch (error) {
      await listener.close();
      throw error;
    }
    const former = this.#replacement;
    this.#replacement = listener;
    await former?.close();
    onMade();
  }
}

/** Removes a file beside the volume. False if it stays. */
export async function isRemoved(path: string, log: Logger, remove: typeof unlink = unlink): Promise<boolean> {
  try {
    await remove(path);
    return true;
  } catch (error) {
    if (codeOf(error) === "ENOENT") return true;
    log.info({ event: "member.socket-stays", path, err: error }, "a socket cannot be removed");
    return false;
  }
}

/** True if nothing has this name. */
export async function isMissing(path: string): Promise<boolean> {
  return (await unlessError(lstat(path), "ENOENT")) === undefined;
}
