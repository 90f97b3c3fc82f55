/*
 * The socket of a member under a name of the system, with its sign beside the volume (member-sign.ts).
 *
 * A container sees neither that name nor the process. It asks for sockets in the folder by a file, for which each member looks every two
 * seconds.
 */
import { closeSync, existsSync, renameSync } from "node:fs";
import { basename } from "node:path";
import type { MemberSocket } from "@holdfast/environment";
import { clearInterval, setInterval, type Timer } from "@holdfast/environment/real-time";
import { currentHost } from "@holdfast/host";
import { isRemoved, LastingSocket, type LastingSocketOptions, LOOK_EVERY_MS } from "./lasting-socket.ts";
import { openSign } from "./member-sign.ts";

/** Options of {@link SignedSocket}. */
export interface SignedSocketOptions extends LastingSocketOptions {
  /** The member's socket in the folder, which the sign covers until it is asked for. */
  readonly covered: LastingSocket | undefined;
  /** The file that asks for it. */
  readonly requestPath: string;
}

/** The path for `node:net` of the socket that the sign at `path` stands for. */
export function pathBehindSign(path: string): string {
  return currentHost().sockets.pathOfName(basename(path));
}

/** The socket and the sign of one member. */
export class SignedSocket implements MemberSocket {
  readonly #options: SignedSocketOptions;
  readonly #named: MemberSocket;
  readonly #timer: Timer;
  #descriptor: number;
  #isUncovered = false;

  private constructor(options: SignedSocketOptions, named: MemberSocket) {
    this.#options = options;
    this.#named = named;
    this.#descriptor = this.#placeSign();
    this.#timer = setInterval(() => void this.#look(), LOOK_EVERY_MS).unref();
  }

  /** Places the sign of `named`. No other process may know the member yet. @throws the error of the file system, and closes `named`. */
  static async open(options: SignedSocketOptions, named: MemberSocket): Promise<SignedSocket> {
    try {
      return new SignedSocket(options, named);
    } catch (error) {
      await named.close();
      throw error;
    }
  }

  /** Puts the socket in the place of the sign, if the folder can have one. */
  async uncover(): Promise<void> {
    if (this.#isUncovered || this.#options.covered === undefined) return;
    this.#isUncovered = true;
    await this.#options.covered.uncover().catch((error: unknown) => {
      this.#isUncovered = false;
      this.#tell(error);
    });
  }

  async close(): Promise<void> {
    const { covered, path, log } = this.#options;
    clearInterval(this.#timer);
    // Windows removes no file that is open without sharing.
    closeSync(this.#descriptor);
    await Promise.all([covered === undefined ? isRemoved(path, log) : covered.close(), this.#named.close()]);
  }

  leaveBehind(): void {
    this.#options.covered?.leaveBehind();
    this.#named.leaveBehind();
  }

  #placeSign(): number {
    const { covered, path, draftPath, onMade } = this.#options;
    const descriptor = openSign(covered === undefined ? path : draftPath);
    try {
      if (covered !== undefined) renameSync(draftPath, path);
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
    onMade();
    return descriptor;
  }

  /** A covered socket takes a name that a cleaner has freed by itself. */
  async #look(): Promise<void> {
    const { covered, path, neededPath, requestPath } = this.#options;
    if (covered !== undefined) return existsSync(requestPath) ? await this.uncover() : undefined;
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
export async function listenBehindSign(options: LastingSocketOptions): Promise<MemberSocket> {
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
