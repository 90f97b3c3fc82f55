/*
 * An origin of files.
 *
 * A write changes a file's times before its bytes. So a chunk belongs to a version if the file still has that version after the chunk
 * was read. The version includes the change time, which programs cannot set back.
 */
import { isUtf8 } from "node:buffer";
import { type BigIntStats, constants } from "node:fs";
import { type FileHandle, lstat, open, readdir, readlink, realpath, stat } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import {
  checkLive,
  deferAsync,
  integerIn,
  type Origin,
  type OriginEntry,
  OriginError,
  type OriginListOptions,
  type OriginObject,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { codeOf, Failures } from "../failures.ts";
import { fileChunks } from "../file-chunks.ts";
import { checkName, inByteOrder, isLeftOut, leftOut, staysInside, UNSAFE_NAME } from "../names.ts";
import { pause } from "../pause.ts";

/** Two writes within one step of a file system's clock leave equal times. The step is a kernel tick, or up to two seconds. */
const TIME_STEP_MS = { fine: 20, coarse: 2000 };

/** Enough to keep the threads of Node.js busy. */
const STATS_AT_ONCE = 32;

const MISSING = new Set(["ENOENT", "ENOTDIR", "ELOOP", "ENAMETOOLONG"]);
const FORBIDDEN = new Set(["EACCES", "EPERM"]);

/** One reason for all such links, so that it tells nothing about files outside the root. */
const STRAY_LINK =
  "it is a link that does not lead to a file inside the origin's directory; an origin that holds its target too can follow it";

/** The driver behind `directoryOrigin`. */
export class DirectoryDriver implements Origin {
  readonly address: string;
  readonly #root: string;
  readonly #isPublicOnly: boolean;

  constructor({ address, root, isPublicOnly }: { address: string; root: string; isPublicOnly: boolean }) {
    this.#isPublicOnly = isPublicOnly;
    this.address = address;
    this.#root = root;
  }

  async describe(name: string, signal: AbortSignal): Promise<OriginObject> {
    const failures = new Failures({ origin: this.address, name });
    let file: FileHandle | undefined;
    await using _ = deferAsync(() => file?.close());
    try {
      file = await this.#open(name, failures);
      const stats = await file.stat({ bigint: true });
      const version = versionOf(stats);
      const stepMs = stats.ctimeNs % 1_000_000_000n === 0n ? TIME_STEP_MS.coarse : TIME_STEP_MS.fine;
      if (Math.abs(wallClockMs() - Number(stats.ctimeMs)) < stepMs) {
        await pause(stepMs, signal);
        if (versionOf(await file.stat({ bigint: true })) !== version)
          throw failures.unavailable("the file is being written");
      }
      return { size: Number(stats.size), version, modifiedMs: Math.max(0, Number(stats.mtimeMs)) };
    } catch (error) {
      throw failureOf(error, failures);
    }
  }

  async *read(name: string, version: string, start: number, end: number): AsyncIterable<Uint8Array> {
    const failures = new Failures({ origin: this.address, name });
    let file: FileHandle | undefined;
    await using _ = deferAsync(() => file?.close());
    try {
      file = await this.#open(name, failures);
      const stats = await file.stat({ bigint: true });
      if (versionOf(stats) !== version) throw failures.changed();
      integerIn(start, Number(stats.size))("end", end);
      for await (const chunk of fileChunks(file, { start, end }, failures)) {
        if (versionOf(await file.stat({ bigint: true })) !== version) throw failures.changed();
        yield chunk;
      }
    } catch (error) {
      throw failureOf(error, failures);
    }
  }

  async *list(
    folder: string,
    signal: AbortSignal,
    { withLeftOut = false, onProgress }: OriginListOptions = {},
  ): AsyncIterable<OriginEntry> {
    if (!staysInside(folder) || folder.includes("//")) return;
    const failures = new Failures({ origin: this.address, name: folder });
    const entries: OriginEntry[] = [];
    try {
      const root = await this.#realRoot(failures);
      const path = await realpath(join(root, folder));
      if (!(path + sep).startsWith(root)) return;
      await this.#checkPublic(path, failures);
      const names = await readdir(path, { encoding: "buffer" });
      for (let index = 0; index < names.length; index += STATS_AT_ONCE) {
        checkLive(signal, "the listing");
        const found = await Promise.all(
          names.slice(index, index + STATS_AT_ONCE).map((name) => entryOf(root, folder, name)),
        );
        entries.push(...found.filter((entry) => entry !== undefined));
        onProgress?.();
      }
    } catch (error) {
      if (!MISSING.has(codeOf(error))) throw failureOf(error, failures);
    }
    yield* inByteOrder(withLeftOut ? entries : entries.filter((entry) => !isLeftOut(entry)));
  }

  async #open(name: string, failures: Failures): Promise<FileHandle> {
    checkName(name, failures);
    const root = await this.#realRoot(failures);
    const path = await realpath(join(root, name));
    // Opening a device can have effects, so the type is checked first.
    if (/\/(?:\/|$)/.test(name) || !path.startsWith(root) || !(await stat(path)).isFile())
      throw noFile(failures);
    const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      // A folder on the way may have become a link since the check. Linux tells which file was really opened.
      const opened = await readlink(`/proc/self/fd/${file.fd}`).catch(() => realpath(path));
      if (!opened.startsWith(root) || !(await file.stat()).isFile()) throw noFile(failures);
      await this.#checkPublic(opened, failures, file);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  async #checkPublic(path: string, failures: Failures, file?: FileHandle): Promise<void> {
    if (!this.#isPublicOnly) return;
    let isPublic = ((await (file?.stat() ?? stat(path))).mode & constants.S_IROTH) !== 0;
    for (let below = path; isPublic && below !== dirname(below); below = dirname(below))
      isPublic = ((await stat(dirname(below))).mode & constants.S_IXOTH) !== 0;
    if (!isPublic)
      throw failures.denied(
        "not every user may read it; give this process the origin's address, or list that in HOLDFAST_ORIGINS",
      );
  }

  /** Ends with a separator. A missing root says nothing about the objects: another host may have it. */
  async #realRoot(failures: Failures): Promise<string> {
    try {
      return join(await realpath(this.#root + sep), sep);
    } catch (error) {
      throw MISSING.has(codeOf(error)) ? failures.denied(`this host has no directory ${this.#root}`) : error;
    }
  }
}

function versionOf({ size, ino, mtimeNs, ctimeNs }: BigIntStats): string {
  return [size, ino, mtimeNs, ctimeNs].map((number) => number.toString(16)).join("-");
}

/** Undefined for a name that has been removed meanwhile. */
async function entryOf(root: string, folder: string, bytes: Buffer): Promise<OriginEntry | undefined> {
  if (!isUtf8(bytes)) return leftOut(folder + escaped(bytes), "its name is not UTF-8");
  const name = folder + bytes.toString();
  if (!staysInside(name)) return leftOut(name, UNSAFE_NAME);
  try {
    const path = await realpath(join(root, name));
    if (!(path + sep).startsWith(root)) return leftOut(name, STRAY_LINK);
    const stats = await stat(path);
    if (stats.isFile())
      return { type: "object", name, size: stats.size, modifiedMs: Math.max(0, Math.floor(stats.mtimeMs)) };
    if (!stats.isDirectory()) return leftOut(name, "it is neither a regular file nor a folder");
    // A link to a folder above itself would make the tree endless.
    const isLoop = ((await realpath(join(root, name, ".."))) + sep).startsWith(path + sep);
    return isLoop
      ? leftOut(name, "it is a link to a folder above itself")
      : { type: "folder", name: `${name}/` };
  } catch (error) {
    if (!MISSING.has(codeOf(error)) && !FORBIDDEN.has(codeOf(error))) throw error;
    return await unreachableEntry(root, name);
  }
}

async function unreachableEntry(root: string, name: string): Promise<OriginEntry | undefined> {
  try {
    return leftOut(
      name,
      (await lstat(join(root, name))).isSymbolicLink() ? STRAY_LINK : "it cannot be reached",
    );
  } catch (error) {
    return codeOf(error) === "ENOENT" ? undefined : leftOut(name, `the file system reports ${codeOf(error)}`);
  }
}

/** With `\xNN` for each byte beyond ASCII. */
function escaped(bytes: Buffer): string {
  return bytes.toString("latin1").replace(/[\x80-\xff]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`);
}

/** One message for all cases, so that it tells nothing about files outside the root. */
function noFile(failures: Failures): Error {
  return failures.notFound("the directory holds no regular file of this name");
}

function failureOf(error: unknown, failures: Failures): unknown {
  const code = codeOf(error);
  if (error instanceof OriginError || code === "") return error;
  if (MISSING.has(code)) return noFile(failures);
  return FORBIDDEN.has(code)
    ? failures.denied(`permission is denied (${code})`)
    : failures.unavailable(`the file system reports ${code}`);
}
