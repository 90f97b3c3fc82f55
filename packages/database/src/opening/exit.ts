/*
 * Lets an idle process exit. Only calls in progress keep it alive. When it has no other work, it closes its volumes cleanly.
 * `process.exit()` and an uncaught error leave no time for that, so they only flush the relaxed writes. Worker threads get no such
 * chance when their process exits, so a thread with only strict writes flushes too.
 */
import { isError } from "@holdfast/environment/internal";
import { setImmediate } from "@holdfast/environment/real-time";
import type { Durability } from "@holdfast/item-store";
import type { LastingVolume } from "@holdfast/volume-node";
import type { VolumeFile } from "./volume-file.ts";

/** The `ExitWatch` objects of this thread. They share one listener, because Node.js warns of more than ten. */
const all: Set<ExitWatch> = new Set();

/** The files that may have relaxed writes of this process, with the weakest durability that this thread uses. */
const flushedFiles: Map<ExitWatch, readonly [VolumeFile, Durability]> = new Map();

/** Leaves one volume when the process's event loop runs empty, and flushes its file when the process exits. */
export class ExitWatch {
  readonly #volume: LastingVolume;

  constructor(volume: LastingVolume) {
    this.#volume = volume;
    if (all.size === 0) process.on("beforeExit", leaveAll);
    all.add(this);
  }

  /** True if the process is a member of the volume, and has no call in flight. */
  get isIdleMember(): boolean {
    return !this.#volume.isBusy && this.#volume.now !== undefined;
  }

  /**
   * Leaves the volume on `beforeExit`, unless an earlier listener of that event has begun a call on the database. The
   * event is emitted again after that call.
   */
  leaveIfIdle(): void {
    if (!this.isIdleMember) return;
    const release = this.#volume.hold();
    this.#volume
      .leave()
      .catch((error: Error) => process.emitWarning(error))
      .finally(release);
  }

  /** Flushes this file when the process exits. Idempotent. */
  flushAtExit(file: VolumeFile, durability: Durability): void {
    if (flushedFiles.size === 0) process.on("exit", flushAll);
    flushedFiles.set(this, [file, durability]);
  }

  close(): void {
    this.#volume.waits?.close();
    all.delete(this);
    if (all.size === 0) process.off("beforeExit", leaveAll);
    if (flushedFiles.delete(this) && flushedFiles.size === 0) process.off("exit", flushAll);
  }
}

function flushAll(): void {
  for (const [file, durability] of flushedFiles.values()) {
    try {
      file.flushSync();
    } catch (error) {
      if (!isError(error)) throw error;
      // A failed flush at exit is a warning, so that the other files are flushed and other `exit` listeners run. The
      // event is emitted directly, because `emitWarning` would wait for a tick that never comes.
      process.emit("warning", error);
      if (durability === "relaxed") process.exitCode ||= 1;
    }
  }
}

function leaveAll(): void {
  if (![...all].some((watch) => watch.isIdleMember)) return;
  // The volumes are left only after the program's own `beforeExit` listeners have run, which may still use the
  // database.
  setImmediate(() => {
    for (const watch of all) watch.leaveIfIdle();
  });
}
