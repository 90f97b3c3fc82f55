import { BLOCK_BYTES, deviceWith, MIB, sleep } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { MemberWorld } from "../world/member-world.ts";

const MEMBER_COUNT = 24;

/** Time for one block, such that this crowd loads the device as 1,000 members load one of 200 MB/s. */
const BLOCK_MS = (0.02 * 1000) / MEMBER_COUNT;

test("members that search for the next server on one slow device do not starve each other until all are evicted (Y7, Recovery 26)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 128 * MIB });
  const { clock } = world;
  const [server, next] = [await world.open(), await world.open()];
  let idleAtMs = 0;
  const device = deviceWith(world.device, {
    async read(offsetBytes, into) {
      if (server.host.isDead) {
        idleAtMs = Math.max(idleAtMs, clock.now()) + (BLOCK_MS * into.length) / BLOCK_BYTES;
        await sleep(clock, idleAtMs - clock.now());
      }
      await world.device.read(offsetBytes, into);
    },
  });
  const crowd = Array.from({ length: MEMBER_COUNT }, () => world.begin({ device, listenAddress: undefined }));
  await world.finish(Promise.all(crowd.map(({ opening }) => opening)));
  const data = await next.member.dataset();
  const sinceMs = clock.now();

  server.host.kill();
  await world.finish(data.put("k", "under a new lock"));

  expect((await world.finish(next.member.status())).members).toHaveLength(MEMBER_COUNT + 1);
  expect(clock.now() - sinceMs).toBeGreaterThan(DEFAULT_MEMBER_TIMING.recoveryMs);
});
