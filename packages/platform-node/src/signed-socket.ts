/*
 * The socket of a member under a name of the system, with its sign beside the volume (member-sign.ts).
 *
 * A container sees neither that name nor the process. It asks for sockets in the folder by a file, for which each member looks every two
 * seconds. Until then the member binds nothing in the folder, so a kill at any moment leaves only plain files there.
 *
 * A socket refuses connections between `bind` and `listen`, which would prove the death of a member that others know already. So the sign
 * stands aside under another name until the socket listens, and a socket proves nothing while that file exists.
 */
import { closeSync, existsSync, futimesSync, renameSync } from "node:fs";
import { basename } from "node:path";
import type { Cancel, MemberSocket } from "@holdfast/environment";
import { wallClockMs } from "@holdfast/environment/real-time";
import { currentHost } from "@holdfast/host";
import { unlink } from "@holdfast/host/stable";
import { isRemoved, LastingSocket, type LastingSocketOptions, LOOK_EVERY_MS } from "./lasting-socket.ts";
import { openSign } from "./member-sign.ts";
import { repeatTogether } from "./shared-timers.ts";

/** Options of {@link SignedSocket}. */
export interface SignedSocketOptions extends LastingSocketOptions {
  /** The file that asks for a socket in the folder. Undefined on a system that has none there. */
  readonly requestPath: string | undefined;
}

/** Where the sign at `path` stands while its socket is made. The name is that of an entry of the same member, and is tidied like one. */
export function pathAside(path: string): string {
  return path.replace(/(-[0-9a-f]{8})?\.sock$/, "-00000000.sock");
}

/** The path for `node:net` of the socket that the sign at `path` stands for. */
export function pathBehindSign(path: string): string {
  return currentHost().sockets.pathOfName(basename(path));
}

/** The socket and the sign of one member. */
export class SignedSocket implements MemberSocket {
  readonly #options: SignedSocketOptions;
  readonly #named: MemberSocket;
  readonly #stopLooks: Cancel;
  #descriptor: number;
  /** The socket that has taken the place of the sign. */
  #inFolder: LastingSocket | undefined;
  #replacing: Promise<void> | undefined;
  #isLeftBehind = false;

  private constructor(options: SignedSocketOptions, named: MemberSocket) {
    this.#options = options;
    this.#named = named;
    this.#descriptor = this.#placeSign();
    this.#stopLooks = repeatTogether(LOOK_EVERY_MS, () => void this.#look());
  }

  /** Listens, and places the sign. No other process may know the member yet. @throws the error of the transport, or of the file system. */
  static async open(options: SignedSocketOptions): Promise<SignedSocket> {
    const named = await listenBehindSign(options);
    try {
      return new SignedSocket(options, named);
    } catch (error) {
      await named.close();
      throw error;
    }
  }

  /** Puts a socket in the place of the sign, if the folder can have one. */
  async replaceSign(): Promise<void> {
    if (this.#inFolder !== undefined) return;
    await (this.#replacing ??= this.#listenInFolder()
      .catch((error: unknown) => this.#tell(error))
      .finally(() => (this.#replacing = undefined)));
  }

  async close(): Promise<void> {
    const { path, log } = this.#options;
    this.#stopLooks();
    await this.#replacing;
    // On Windows an open file may keep its name. This `unlink` also waits for other programs to close it.
    closeSync(this.#descriptor);
    await Promise.all([this.#inFolder?.close() ?? isRemoved(path, log, unlink), this.#named.close()]);
  }

  leaveBehind(): void {
    this.#isLeftBehind = true;
    this.#inFolder?.leaveBehind();
    this.#named.leaveBehind();
  }

  async #listenInFolder(): Promise<void> {
    const { path, log } = this.#options;
    const aside = pathAside(path);
    // Only old entries are tidied.
    futimesSync(this.#descriptor, wallClockMs() / 1000, wallClockMs() / 1000);
    renameSync(path, aside);
    try {
      this.#inFolder = await LastingSocket.open(this.#options);
    } catch (error) {
      renameSync(aside, path);
      throw error;
    }
    this.#stopLooks();
    if (this.#isLeftBehind) this.#inFolder.leaveBehind();
    await isRemoved(aside, log);
  }

  #placeSign(): number {
    const descriptor = openSign(this.#options.path);
    this.#options.onMade();
    return descriptor;
  }

  async #look(): Promise<void> {
    if (this.#replacing !== undefined) return;
    this.#renewSign();
    const { requestPath } = this.#options;
    if (requestPath !== undefined && existsSync(requestPath)) await this.replaceSign();
  }

  /** A cleaner of old files may have removed it. */
  #renewSign(): void {
    const { path, neededPath } = this.#options;
    if (existsSync(path) || !existsSync(neededPath)) return;
    try {
      const former = this.#descriptor;
      this.#descriptor = this.#placeSign();
      closeSync(former);
    } catch (error) {
      this.#tell(error);
    }
  }

  #tell(error: unknown): void {
    const { log, path } = this.#options;
    log.debug(
      { event: "member.socket-unavailable", path, err: error },
      "the member's entry beside the volume cannot be made yet",
    );
  }
}

/** Listens under the name that the sign at `options.path` will stand for. */
async function listenBehindSign(options: LastingSocketOptions): Promise<MemberSocket> {
  const { path, draftPath, transport, accept } = options;
  if (currentHost().sockets.areNamesFiles)
    return await LastingSocket.open({
      ...options,
      path: pathBehindSign(path),
      draftPath: pathBehindSign(draftPath),
      onMade: () => {},
    });
  const listener = await transport.listen(`local:${basename(path)}`, accept);
  return { close: () => listener.close(), leaveBehind: () => listener.unref() };
}
