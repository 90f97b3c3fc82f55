/*
 * The two ways of reading under kills: through the library, and through a mount.
 */
import { createHash } from "node:crypto";
import { on, once } from "node:events";
import { appendFileSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { start } from "@holdfast/processes";
import { generatedContent } from "@holdfast/test-origin";
import type { Cast } from "./cast.ts";
import { OBJECT, type Span, STORE } from "./orders.ts";

const COMMAND = join(dirname(createRequire(import.meta.url).resolve("holdfast")), "main.js");
const HASHED_BYTES = 512 * 1024;

/** More than md5sum reads of libraries and locales. */
const OTHER_FILES_BYTES = 64 * 1024;

/** Readers at work. They fetch nothing themselves. */
export interface Workload {
  /** Reads everything. Rejects on a wrong byte or an error. */
  read(): Promise<unknown>;
  /** The bytes that the readers have read so far, on average. `onRead` has been told of them. */
  readBytes(): Promise<number>;
  /** With a mount: the id of the next process that serves it. */
  readonly nextServingPid?: () => Promise<number>;
  close(): Promise<void>;
}

/** Processes read random ranges. */
export async function randomRanges(
  cast: Cast,
  readersCount: number,
  onRead: (read: Span) => void,
): Promise<Workload> {
  let readBytes = 0;
  const count = (read: Span): void => {
    readBytes += read.end - read.start;
    onRead(read);
  };
  const readers = await Promise.all(Array.from({ length: readersCount }, () => cast.start("reader", count)));
  return {
    read: () => Promise.all(readers.map((reader) => reader.ask("read"))),
    readBytes: async () => readBytes / readers.length,
    close: async () => {},
  };
}

/** `md5sum` reads a mounted file. */
export async function md5sumOnMount({ scene }: Cast, onRead: (read: Span) => void): Promise<Workload> {
  const content = generatedContent(scene.sizeBytes);
  const hash = createHash("md5");
  for (let at = 0; at < content.length; at += HASHED_BYTES)
    hash.update(content.subarray(at, at + HASHED_BYTES));
  const expected = hash.digest("hex");

  const directory = join(dirname(scene.url), "mount");
  await mkdir(directory);
  const words = [process.execPath, COMMAND, "mount", scene.url, STORE, directory, "--no-vote", "--json"];
  const mount = start(words, { stdio: "pipe" });
  const gone = mount.ended.then(() => Promise.reject(new Error(`the mount has ended; see ${scene.logPath}`)));
  const log = createInterface(mount.stderr).on("line", (line) => appendFileSync(scene.logPath, `${line}\n`));
  const lines = on(log, "line");
  await Promise.race([once(mount.stdout, "data"), gone]);
  const summing = start(["md5sum", join(directory, OBJECT)], { stdio: "pipe" });
  const printed = summing.printed();
  let readBytes = 0;
  return {
    async read() {
      const output = await printed;
      if (!output.startsWith(expected))
        throw new Error(`md5sum printed ${output.trim()} instead of ${expected}`);
    },
    async readBytes() {
      // The file goes when md5sum ends.
      const counters = await readFile(`/proc/${summing.process.pid}/io`, "utf8").catch(() => "");
      const before = readBytes;
      readBytes = Math.max(before, Number(/rchar: (\d+)/.exec(counters)?.[1] ?? 0) - OTHER_FILES_BYTES);
      onRead({ start: before, end: readBytes });
      return readBytes;
    },
    async nextServingPid() {
      for (;;) {
        const line = String((await Promise.race([lines.next(), gone])).value);
        if (line.includes('"mount.serving"')) return (JSON.parse(line) as { servingPid: number }).servingPid;
      }
    },
    async close() {
      summing.signal("SIGKILL");
      await mount.stop("SIGTERM");
    },
  };
}
