import { type DatasetEndpointFixture, datasetEndpointSuite, settleByWaiting } from "@holdfast/conformance";
import { zfsEndpoint } from "@holdfast/dataset-endpoints";
import { obstacleToZfs, startZfsWorld, type ZfsWorld } from "@holdfast/file-systems";
import { afterAll, beforeAll, describe } from "vitest";

const obstacle = obstacleToZfs();

describe.skipIf(obstacle !== undefined)(
  obstacle === undefined ? "with a real ZFS" : `skipped: ${obstacle}`,
  () => {
    let world: ZfsWorld;
    let fixturesCount = 0;

    beforeAll(async () => {
      world = await startZfsWorld();
      await Promise.all([world.createPool("near"), world.createPool("far")]);
    });

    afterAll(() => world.close());

    async function makeFixture(): Promise<DatasetEndpointFixture> {
      fixturesCount += 1;
      const source = `near/test-${fixturesCount}`;
      const target = `far/test-${fixturesCount}`;
      const below = (root: string, path: string): string => (path === "" ? root : `${root}/${path}`);
      await world.zfs("create", source);
      return {
        source: zfsEndpoint({ root: source, run: world.run }),
        target: zfsEndpoint({ root: target, run: world.run }),
        create: async (path) => {
          await world.zfs("create", below(source, path));
        },
        write: (path, text) => world.writeFile(below(source, path), "file", text),
        read: async (path, snapshot) =>
          String(await world.readFile(`${below(target, path)}@${snapshot}`, "file")),
        isBypassed: true,
        settle: settleByWaiting,
        dispose: async () => undefined,
      };
    }

    datasetEndpointSuite("ZFS", makeFixture);
  },
);
