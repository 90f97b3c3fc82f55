import { expect, test } from "vitest";

import { obstacleToZfs, startZfsWorld } from "@holdfast/file-systems";

const obstacle = obstacleToZfs();

test.skipIf(obstacle !== undefined)(
  `two worlds have pools of the same name, and files of snapshots can be read${obstacle ? ` (skipped: ${obstacle})` : ""}`,
  async () => {
    const worlds = await Promise.all([startZfsWorld(), startZfsWorld()]);

    try {
      const texts = await Promise.all(
        worlds.map(async (world, index) => {
          await world.createPool("tank");
          await world.writeFile("tank", "notes", `world ${index}`);
          await world.zfs("snapshot", "tank@monday");
          return String(await world.readFile("tank@monday", "notes"));
        }),
      );

      expect(texts).toEqual(["world 0", "world 1"]);
    } finally {
      await Promise.all(worlds.map((world) => world.close()));
    }
  },
);
