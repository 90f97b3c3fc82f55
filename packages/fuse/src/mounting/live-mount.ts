/*
 * A mount from its first request to its end. However it ends, the device is closed, the directory is freed and the backend is stopped.
 */
import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import {
  checkSignal,
  integerIn,
  onAbort,
  type OptionChecks,
  optionsOf,
} from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { readRequests, type RequestReader } from "../kernel/request-reader.ts";
import { type MountStatus, KernelSession, type SessionOptions } from "../kernel/session.ts";
import { MountError } from "../mount-error.ts";
import { mountAt } from "./mount-point.ts";
import type { Mounter } from "./mounter.ts";
import { PROGRAM_LIMIT_MS, tryProgram } from "./system-programs.ts";

/** A mounted file system. */
export interface Mount extends AsyncDisposable {
  /** The real path of the mount point. */
  readonly directory: string;
  /** The process that runs the file system; undefined while it is being replaced. */
  readonly servingPid: number | undefined;
  /** Resolves when the mount is gone, even if another process ran `umount`. Rejects if the mount failed. */
  readonly ended: Promise<void>;
  status(): MountStatus;
  /** Frees the directory at once, and resolves when the mount is gone. */
  unmount(options?: UnmountOptions): Promise<void>;
}

/** How to unmount. */
export interface UnmountOptions {
  /** How long programs that still use the mount are served, in milliseconds; 5,000 by default. Then their calls fail with ENOTCONN. */
  readonly graceMs?: number;
  /** Ends the grace period early. */
  readonly signal?: AbortSignal;
}

/** What a mount is made of, once the kernel has accepted it. */
export interface LiveMountParts extends SessionOptions {
  readonly directory: string;
  readonly mounter: Mounter;
}

const UNMOUNT_OPTIONS: OptionChecks<UnmountOptions> = {
  graceMs: integerIn(0, 0x7fff_ffff),
  signal: checkSignal,
};

/** Keeps several whole requests in flight. More would slow random access to mapped files, where each fault reads this much. */
const READ_AHEAD_KIB = 2048;

/** Serves a device that has been mounted. */
export class LiveMount implements Mount {
  readonly directory: string;
  readonly ended: Promise<void>;
  readonly #parts: LiveMountParts;
  readonly #session: KernelSession;
  readonly #reader: RequestReader;
  /** Undefined once the kernel may have given the number to another mount. */
  #deviceNumber: string | undefined;
  #detached: Promise<void> | undefined;

  constructor(parts: LiveMountParts) {
    this.directory = parts.directory;
    this.#parts = parts;
    this.#deviceNumber = mountAt(parts.directory)?.device;
    this.#session = new KernelSession(parts);
    this.#reader = readRequests(parts.device, (message) => this.#session.receive(message));
    this.ended = this.#run();
  }

  get servingPid(): number | undefined {
    return this.#parts.backend.servingPid;
  }

  /** Resolves when programs can use the mount. */
  async start(): Promise<void> {
    await Promise.race([this.#session.started, this.ended]);
    // INIT can only lower the read-ahead. Raising it takes root and a writable /sys, and only speed depends on it.
    await writeFile(`/sys/class/bdi/${this.#deviceNumber}/read_ahead_kb`, String(READ_AHEAD_KIB)).catch(
      (error: unknown) =>
        this.#parts.log.debug(
          { event: "mount.read-ahead-kept", err: error },
          "the kernel's read-ahead stays at its default",
        ),
    );
  }

  status(): MountStatus {
    return this.#session.status();
  }

  async unmount(given?: UnmountOptions): Promise<void> {
    const options = optionsOf(given, UNMOUNT_OPTIONS);
    // `ended` reports a failure, after the clean-up.
    await this.#detach().catch(() => this.#reader.stop());
    const cutOff = (): void => {
      this.#parts.log.warn(
        { event: "mount.cut-off", directory: this.directory, ...this.status() },
        "programs that still use the mount get errors",
      );
      this.#reader.stop();
    };
    const timer = setTimeout(cutOff, options.graceMs ?? 5000);
    const unwatch = onAbort(options.signal, cutOff);
    await Promise.allSettled([this.#reader.ended]);
    clearTimeout(timer);
    unwatch();
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.unmount();
  }

  async #run(): Promise<void> {
    const atExit = (): void => this.#abandon();
    process.on("exit", atExit);
    try {
      await this.#reader.ended;
      this.#deviceNumber = undefined;
    } finally {
      process.off("exit", atExit);
      this.#session.stop();
      this.#parts.device.close();
      const steps = [this.#parts.backend.stop(), this.#detach()];
      await Promise.allSettled(steps);
      await Promise.all(steps);
    }
  }

  #detach(): Promise<void> {
    this.#detached ??= this.#runDetach();
    return this.#detached;
  }

  async #runDetach(): Promise<void> {
    if (!this.#isAttached()) return;
    const failure = await tryProgram(this.#parts.mounter.detach(this.directory));
    if (failure !== undefined && this.#isAttached())
      throw new MountError("ERR_HOLDFAST_MOUNT_FAILED", `cannot unmount ${this.directory}: ${failure}`);
  }

  /** The process is exiting, so nothing can be awaited. */
  #abandon(): void {
    this.#reader.stop();
    this.#parts.device.close();
    const [program, ...words] = this.#parts.mounter.detach(this.directory);
    if (this.#isAttached())
      spawnSync(program, words, { stdio: ["ignore", "ignore", "inherit"], timeout: PROGRAM_LIMIT_MS });
  }

  /** Somebody else may have unmounted the directory, and mounted something else there. */
  #isAttached(): boolean {
    return this.#deviceNumber !== undefined && mountAt(this.directory)?.device === this.#deviceNumber;
  }
}
