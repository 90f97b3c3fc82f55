/*
 * A file that gets its name when it is whole and durable. Until then it has no name at all (O_TMPFILE, open(2)), so the kernel frees it
 * however the process ends. On a file system without such files it has a hidden name beside the target.
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { constants, existsSync, lstatSync } from "node:fs";
import { copyFile, type FileHandle, open, realpath } from "node:fs/promises";
import { sep } from "node:path";
import { utf8 } from "@holdfast/environment";
import { currentHost, link, rename, rm, syncFile } from "@holdfast/host/internal";
import { FileError } from "@holdfast/text";
import { syncFolder } from "./folders.ts";
import { unlessImpossible, userWhoOwns } from "./ownership.ts";

/** Where and how the file is made. */
export interface WholeFile {
  readonly path: string;
  readonly mode: number;
  readonly replaces: boolean;
  /** The path of the volume that is copied. If one user owns both the volume and the target folder, root gives the file to that user. */
  readonly source?: string | undefined;
}

const TAKEN = "it already exists: give the name of a new file";

/** Runs `fill`, and names the file if that succeeds. @throws {@link FileError} */
export async function writeWholeFile<T>(
  { path, mode, replaces, source }: WholeFile,
  fill: (write: (bytes: Uint8Array | string) => Promise<void>) => Promise<T>,
): Promise<T> {
  const fail = (cause: unknown): never => {
    throw new FileError("write", path, cause);
  };
  const target = await targetOf(path, { replaces }).catch(fail);
  const beside = (name: string): Buffer =>
    Buffer.concat([
      target.subarray(0, Math.max(target.lastIndexOf("/"), target.lastIndexOf(sep)) + 1),
      utf8.encode(name),
    ]);
  const partName = `.holdfast-${randomBytes(8).toString("hex")}.part`;
  const part = beside(partName);
  const unnamedFlag = currentHost().files.unnamedFlag();
  const openNamed = (): Promise<FileHandle> => open(part, "wx", mode);
  let file: FileHandle | undefined;
  try {
    const opened = await (
      unnamedFlag === 0
        ? openNamed()
        : open(beside("."), unnamedFlag | constants.O_RDWR, mode).catch(openNamed)
    ).catch(fail);
    file = opened;
    const owner = await userWhoOwns(beside(".")).catch(fail);
    if (
      owner !== undefined &&
      source !== undefined &&
      (await userWhoOwns(source).catch(fail))?.uid === owner.uid
    )
      await opened.chown(owner.uid, owner.gid).catch(unlessImpossible).catch(fail);
    const result = await fill((bytes) =>
      opened.writeFile(typeof bytes === "string" ? utf8.encode(bytes) : bytes).catch(fail),
    );
    await syncFile(file).catch(fail);
    if (!existsSync(part)) {
      const folder = await open(beside("."), "r").catch(fail);
      await giveName({ file, folder }, partName)
        .finally(() => folder.close())
        .catch(fail);
    }
    await (replaces ? rename(part, target) : renameToFree({ part, target })).catch(fail);
    await syncFolder(beside(".")).catch(fail);
    return result;
  } finally {
    await file?.close();
    if (file !== undefined) await rm(part, { force: true });
  }
}

async function targetOf(path: string, { replaces }: Pick<WholeFile, "replaces">): Promise<Buffer> {
  const target = Buffer.from(path);
  if (path === "") throw new Error("its name is empty");
  if (lstatSync(target, { throwIfNoEntry: false }) === undefined) return target;
  if (!replaces) throw new Error(TAKEN);
  return await realpath(target, "buffer");
}

/**
 * Gives a name to a file that was created without one (O_TMPFILE). Node.js cannot link through a descriptor, but `ln`
 * of coreutils can. Without that program the file is copied.
 */
async function giveName(
  { file, folder }: Record<"file" | "folder", FileHandle>,
  name: string,
): Promise<void> {
  const linking = spawn("ln", ["-L", "/proc/self/fd/3", `/proc/self/fd/4/${name}`], {
    stdio: ["ignore", "ignore", "ignore", file.fd, folder.fd],
  });
  await Promise.allSettled([once(linking, "exit")]);
  const path = `/proc/self/fd/${folder.fd}/${name}`;
  if (!existsSync(path))
    await copyFile(`/proc/self/fd/${file.fd}`, path, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  const named = await open(path, "r");
  await syncFile(named).finally(() => named.close());
}

/** Names the file without replacing an existing one, by a hard link. It falls back on a rename, because some file systems have no links. */
async function renameToFree({ part, target }: Record<"part" | "target", Buffer>): Promise<void> {
  try {
    await link(part, target);
  } catch (cause) {
    if (existsSync(target)) throw new Error(TAKEN, { cause });
    await rename(part, target);
  }
}
