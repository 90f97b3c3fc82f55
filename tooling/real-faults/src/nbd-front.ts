/*
 * An NBD server that can be replaced by another process in the midst of writes: qemu-nbd, which closes its connections before the
 * disk behind it is done.
 */
import { spawnSync } from "node:child_process";
import { access, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Child, start } from "@holdfast/processes";
import { until } from "./until.ts";

/** True if qemu-nbd is installed. */
export function hasQemuNbd(): boolean {
  return spawnSync("qemu-nbd", ["--version"]).status === 0;
}

/** A place in front of disks where one server follows the other. */
export class NbdFront {
  readonly #directory: string;
  readonly #servers: Child[] = [];

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** Serves the disk at an NBD URL. */
  static async start(diskUrl: string): Promise<NbdFront> {
    const front = new NbdFront(await mkdtemp(join(tmpdir(), "holdfast-front-")));
    await front.#serve(diskUrl);
    return front;
  }

  /** Where clients find it, whoever serves. */
  get url(): string {
    return `nbd+unix:///?socket=${this.#socket}`;
  }

  get #socket(): string {
    return join(this.#directory, "front.sock");
  }

  /** Tells the server to end, as an upgrade does, and starts its successor at once: it may still have writes under way. */
  async replace(diskUrl: string): Promise<void> {
    this.#servers.at(-1)?.signal("SIGTERM");
    await this.#serve(diskUrl);
  }

  /** Ends every server. */
  async stop(): Promise<void> {
    for (const server of this.#servers) await server.stop("SIGKILL");
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #serve(diskUrl: string): Promise<void> {
    // Each has a socket of its own, since it removes that when it ends, which may be late.
    const socket = join(this.#directory, `server-${this.#servers.length}.sock`);
    const words = ["--socket", socket, "--format", "raw", "--persistent", "--shared=16", "--cache=none"];
    this.#servers.push(start(["qemu-nbd", ...words, diskUrl], { stdio: "ignore" }));
    await until("qemu-nbd serves", () =>
      access(socket).then(
        () => true,
        () => false,
      ),
    );
    await rm(this.#socket, { force: true });
    await symlink(socket, this.#socket);
  }
}
