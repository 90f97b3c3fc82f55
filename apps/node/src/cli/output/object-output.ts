/*
 * The output of `object get`. A file appears atomically: it is written under another name in its folder and renamed at the end.
 * Pipes and devices are written in place.
 */
import { randomBytes } from "node:crypto";
import { constants, openSync, type Stats } from "node:fs";
import { access, realpath } from "node:fs/promises";
import { Socket } from "node:net";
import { sep } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { OWNER_MODE, unlessAborted, utf8 } from "@holdfast/environment/internal";
import { open, rename, rm, syncFileData } from "@holdfast/host/internal";
import { FileError } from "@holdfast/text";
import { endsAsFolder, factsOfPath, isTheVolume, modeOfCopy } from "@holdfast/volume-node";
import { writeOut, writeTo } from "./output.ts";

/** Writes all chunks, or stops when the reader of a pipe closes it. A chunk may be reused once the next one is requested. */
export type ObjectOutput = (chunks: AsyncIterable<Uint8Array>, signal: AbortSignal) => Promise<void>;

/** True for the names of standard output. */
export function isStandardOutput(path: string): boolean {
  return ["-", "/dev/stdout", "/dev/fd/1"].includes(path);
}

/**
 * Opens the file, pipe or standard output to which a command writes an object. Opening a named pipe waits for its
 * reader, so call this before the command handles signals, while Ctrl-C can still end the wait.
 */
export async function openOutput(path: string, volumeUrl: string): Promise<ObjectOutput> {
  const failure = (cause: unknown): FileError =>
    new FileError("write", path === "-" ? "standard output" : path, cause);
  const output = await outputOf(path, volumeUrl).catch((error: unknown) => {
    throw failure(error);
  });
  return (chunks, signal) =>
    output(chunks, signal).catch((error: unknown) => {
      throw error instanceof Error && "syscall" in error ? failure(error) : error;
    });
}

async function outputOf(path: string, volumeUrl: string): Promise<ObjectOutput> {
  if (isStandardOutput(path)) return toPipe(writeOut);
  const target = Buffer.from(path);
  const stats = factsOfPath(target);
  if (endsAsFolder(path) || stats?.isDirectory() === true)
    throw new Error("it is a directory: name a file in it");
  const mode = modeOfCopy({ source: devicePath(volumeUrl), target: path });
  if (stats === undefined) return toFile(target, undefined, mode);
  if (isTheVolume({ path, url: volumeUrl })) throw new Error("it is the volume itself");
  if (stats.isFIFO()) {
    // Each write gets its own error through its callback.
    const pipe = new Socket({ fd: openSync(target, "w"), readable: false }).on("error", () => {});
    return toPipe((chunk) => writeTo(pipe, chunk));
  }
  if (!stats.isFile() || /^\/dev\/(?:fd\/|stderr$)/.test(path)) return inPlace(target);
  await access(target, constants.W_OK);
  return toFile(await realpath(target, "buffer"), stats, mode);
}

function toPipe(write: (chunk: Uint8Array) => Promise<boolean>): ObjectOutput {
  return async (chunks, signal) => {
    for await (const chunk of chunks)
      if (!(await unlessAborted(write(chunk), signal, () => signal.reason))) return;
  };
}

function inPlace(target: Buffer): ObjectOutput {
  return async (chunks) => {
    const file = await open(target, "w");
    try {
      for await (const chunk of chunks) await file.writeFile(chunk);
    } finally {
      await file.close();
    }
  };
}

async function toFile(target: Buffer, replaced: Stats | undefined, mode: number): Promise<ObjectOutput> {
  const folder = target.subarray(0, Math.max(target.lastIndexOf("/"), target.lastIndexOf(sep)) + 1);
  const beside = (name: string): Buffer => Buffer.concat([folder, utf8.encode(name)]);
  await access(beside("."), constants.W_OK);
  const part = beside(`.holdfast-${randomBytes(8).toString("hex")}.part`);
  return async (chunks, signal) => {
    const file = await open(part, "wx", replaced === undefined ? mode : OWNER_MODE);
    try {
      for await (const chunk of chunks) await file.writeFile(chunk);
      if (replaced !== undefined) {
        // If the replaced file was executable, the new file stays executable for those who may read it.
        await file.chmod(replaced.mode & (mode | ((mode & 0o444) >> 2)));
        // The new file is synced before it is renamed over the old one. Otherwise a power failure could lose the
        // content of both.
        await syncFileData(file);
      }
      await file.close();
      signal.throwIfAborted();
      await rename(part, target);
    } catch (error) {
      await rm(part, { force: true });
      await file.close();
      throw error;
    }
  };
}
