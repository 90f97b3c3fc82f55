import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { type DatasetEndpointFixture, datasetEndpointSuite, settleByWaiting } from "@holdfast/conformance";
import { btrfsEndpoint } from "@holdfast/dataset-endpoints";
import { type BtrfsWorld, obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, describe } from "vitest";

const obstacle = obstacleToBtrfs();

describe.skipIf(obstacle !== undefined)(`real btrfs${obstacle ? ` (skipped: ${obstacle})` : ""}`, () => {
  let world: BtrfsWorld;
  let disks: { readonly source: string; readonly target: string };
  let count = 0;

  beforeAll(async () => {
    world = await startBtrfsWorld();
    disks = { source: await world.mount("source"), target: await world.mount("target") };
  });
  afterAll(() => world.close());

  datasetEndpointSuite("a btrfs endpoint", async (): Promise<DatasetEndpointFixture> => {
    count += 1;
    const source = join(disks.source, `root ${count}`);
    const target = join(disks.target, `root ${count}`, "below");
    await world.command("btrfs", "subvolume", "create", source);
    return {
      source: btrfsEndpoint({ root: source, run: world.run }),
      target: btrfsEndpoint({ root: target, run: world.run }),
      create: async (path) => void (await world.command("btrfs", "subvolume", "create", join(source, path))),
      write: (path, text) => writeFile(world.outside(join(source, path, "file")), text),
      read: async (path, name) => {
        const folder = world.outside(join(target, path, ".received"));
        const found = (await readdir(folder)).find((entry) => entry.startsWith(`${name}@`));
        return readFile(join(folder, found ?? "nothing", "file"), "utf8");
      },
      isBypassed: true,
      settle: settleByWaiting,
      dispose: async () => undefined,
    };
  });
});
