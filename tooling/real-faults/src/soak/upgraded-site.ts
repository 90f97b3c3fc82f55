/* The arguments and the storage of the run with two releases: `CHECKOUT [--nbd]`. */
import { execFileSync } from "node:child_process";
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { FaultyDisk } from "../nbdkit.ts";

/** A folder that does not exist yet, or an NBD disk that the earlier release has formatted. */
export interface UpgradedSite {
  readonly location: string;
  /** A temporary folder for other files. */
  readonly directory: string;
  /** The checkouts of both releases. */
  readonly earlier: string;
  readonly ours: string;
  readonly remove: () => Promise<void>;
}

const DISK_BYTES = 256 * 2 ** 20;

export async function makeUpgradedSite(): Promise<UpgradedSite> {
  const { values, positionals } = parseArgs({
    options: { nbd: { type: "boolean" } },
    allowPositionals: true,
  });
  const [given] = positionals;
  if (given === undefined) throw new Error("name the folder of a built checkout of the earlier release");
  const directory = await mkdtemp(join(tmpdir(), "holdfast-upgrade-"));
  const path = join(directory, "data");
  const earlier = resolve(given);
  let disk: FaultyDisk | undefined;
  if (values.nbd === true) {
    await writeFile(path, "");
    await truncate(path, DISK_BYTES);
    execFileSync(process.execPath, [join(earlier, "apps/node/dist/main.js"), "mkfs", path], {
      stdio: "inherit",
    });
    disk = await FaultyDisk.start(path);
  }
  return {
    location: disk?.url ?? path,
    directory,
    earlier,
    ours: fileURLToPath(new URL("../../../../", import.meta.url)),
    async remove() {
      await disk?.stop();
      await rm(directory, { recursive: true });
    },
  };
}
