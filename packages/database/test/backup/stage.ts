/* A database with a folder as its bucket. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { buffer } from "node:stream/consumers";
import { type Bucket, openBucket, TIMES, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER, unlessError } from "@holdfast/environment/internal";
import { restoreVolumeBy } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { onTestFinished, vi } from "vitest";
import type { ContinuousBackupOptions, Database, OpenOptions } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";

/** Only flushes send, so that a test knows its moments. Such a database does not look for questions either. */
const NEVER_MS = 86_400_000;

/** Sets the times of questions until the end of the test. A shorter wait is only for owners that are dead. */
export function setTimes(times: Partial<typeof TIMES>): void {
  const before = { ...TIMES };
  Object.assign(TIMES, times);
  onTestFinished(() => void Object.assign(TIMES, before));
}

/** A database that answers questions at once, and for whose answer others wait as long as a busy machine needs. */
export function answering(...[settings, options]: Parameters<typeof backedUp>) {
  setTimes({ lookMs: 50, pollMs: 20, waitMs: 300_000 });
  return backedUp({ everyMs: 5000, ...settings }, options);
}

export async function backedUp(settings: Partial<ContinuousBackupOptions> = {}, options: OpenOptions = {}) {
  const folder = await newFolder();
  const address = join(dirname(folder), "copies");
  const warnings: string[] = [];
  const log = { ...SILENT_LOGGER, warn: (facts: object) => void warnings.push(Reflect.get(facts, "event")) };
  const reopen = async (location = folder, more: Partial<ContinuousBackupOptions> = {}) => {
    await unbind(address);
    return await openHere(location, {
      backup: { address, everyMs: NEVER_MS, ...settings, ...more },
      volume: { log },
      ...options,
    });
  };
  const accessTo = async () => ({
    bucket: await openBucket(address),
    signal: new AbortController().signal,
    log,
  });
  const db = await reopen();
  await db.flushBackup();
  return {
    db,
    folder,
    address,
    warnings,
    reopen,
    /** A restored database that has taken the address without an answer, as from an owner that is cut off. */
    seized: async (given?: string) => {
      const location = join(given ?? (await newFolder()), sep);
      await withMoment({ ...(await accessTo()), location }, { claims: true }, ({ read, senderState }) =>
        restoreVolumeBy({ read, senderState }, location, {}),
      );
      return await reopen(location);
    },
    /** The paths of the files whose path has this folder, in order, without the marks of histories and the files of questions. */
    files: async (level = "") => {
      const paths = await filesBelow(address);
      const isShown = (key: string): boolean =>
        key.includes(level && `/${level}/`) &&
        !key.endsWith("/claimed") &&
        (level === "talks" || !key.startsWith("/talks/"));
      return paths.filter((path) => isShown(path.slice(address.length))).sort();
    },
    /** A restored database that sends nothing. */
    restored: async (choice: Parameters<typeof withMoment>[1] = {}) => {
      const target = await newFolder();
      await withMoment(await accessTo(), choice, ({ read }) => restoreVolumeBy({ read }, `${target}/`, {}));
      return await openHere(target, { create: false });
    },
  };
}

/** Containers have their databases at one path, which the folders of a test cannot. So this lets any folder follow the present claims. */
export async function unbind(address: string): Promise<void> {
  for (const path of await filesBelow(join(address, "claims"))) {
    const text = (await unlessError(readFile(path, "utf8"), "ENOENT")) ?? "";
    if (text.includes("bound: yes"))
      await writeFile(path, text.replace("bound: yes", "bound: not"), { flag: "r+" });
  }
}

/** All items, and the objects of the store "files". */
export async function contentOf(db: Database): Promise<object> {
  const content: Record<string, unknown> = {};
  for (const name of await db.datasets()) content[name] = await all((await db.dataset(name)).scan());
  const files = await db.objects("files");
  for await (const { name, ...info } of files.list())
    content[`object ${name}`] = [info, (await buffer(files.stream(name))).toString("base64")];
  return content;
}

/** Calls `check` before each upload to a folder, until the end of the test. If it throws, the upload fails. */
export async function onPut(address: string, check: (key: string) => Promise<void> | void): Promise<void> {
  const bucket = await openBucket(address);
  const put: Bucket["put"] = bucket.put.bind(bucket);
  const puts = vi.spyOn<Bucket, "put">(Object.getPrototypeOf(bucket), "put");
  onTestFinished(() => puts.mockRestore());
  puts.mockImplementation(async (key, ...rest) => {
    await check(key);
    return await put(key, ...rest);
  });
}

/** A running database may delete a folder meanwhile. */
async function filesBelow(folder: string): Promise<string[]> {
  const paths: string[] = [];
  for (const entry of (await unlessError(readdir(folder, { withFileTypes: true }), "ENOENT")) ?? [])
    paths.push(
      ...(entry.isDirectory() ? await filesBelow(join(folder, entry.name)) : [join(folder, entry.name)]),
    );
  return paths;
}
