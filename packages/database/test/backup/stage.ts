/* A database with a folder as its bucket. */
import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { openBucket, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { restoreVolumeBy } from "@holdfast/volume-node/internal";
import { newFolder } from "@holdfast/workplace";
import type { ContinuousBackupOptions, Database, OpenOptions } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";

/** Only flushes send, so that a test knows its moments. */
const NEVER_MS = 86_400_000;

export async function backedUp(settings: Partial<ContinuousBackupOptions> = {}, options: OpenOptions = {}) {
  const folder = await newFolder();
  const address = join(dirname(folder), "copies");
  const warnings: string[] = [];
  const log = { ...SILENT_LOGGER, warn: (facts: object) => void warnings.push(Reflect.get(facts, "event")) };
  const reopen = (location = folder) =>
    openHere(location, { backup: { address, everyMs: NEVER_MS, ...settings }, volume: { log }, ...options });
  const db = await reopen();
  await db.flushBackup();
  return {
    db,
    folder,
    address,
    warnings,
    reopen,
    /** The paths of the files whose path has this folder, in order, without the marks of histories. */
    files: async (level = "") => {
      const entries = await readdir(address, { recursive: true, withFileTypes: true });
      const paths = entries
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => join(parentPath, name));
      return paths
        .filter(
          (path) => path.slice(address.length).includes(level && `/${level}/`) && !path.endsWith("/claimed"),
        )
        .sort();
    },
    /** A restored database that sends nothing. */
    restored: async (choice: Parameters<typeof withMoment>[1] = {}) => {
      const target = await newFolder();
      const access = { bucket: await openBucket(address), signal: new AbortController().signal, log };
      await withMoment(access, choice, ({ read }) => restoreVolumeBy({ read }, `${target}/`, {}));
      return await openHere(target, { create: false });
    },
  };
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
