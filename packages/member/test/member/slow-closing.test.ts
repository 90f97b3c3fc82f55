import { type BlockDevice, deviceWith, MIB, sleep } from "@holdfast/environment/internal";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { MemberWorld, textOf } from "../world/member-world.ts";

const CLOSE_MS = 5000;
const timing = { ...DEFAULT_MEMBER_TIMING, closeMs: CLOSE_MS };

/** A disk whose flushes and durable writes take `delayMs`. */
class Disk {
  delayMs = 0;
  readonly #world: MemberWorld;

  constructor(world: MemberWorld) {
    this.#world = world;
  }

  readonly wrapDevice = (device: BlockDevice): BlockDevice =>
    deviceWith(device, {
      write: (offsetBytes, bytes, options) =>
        this.#after(options.isDurable, () => device.write(offsetBytes, bytes, options)),
      flush: () => this.#after(true, () => device.flush()),
    });

  #after(isSlow: boolean, request: () => Promise<void>): Promise<void> {
    return isSlow && this.delayMs > 0 ? sleep(this.#world.clock, this.delayMs).then(request) : request();
  }
}

test.each([
  ["the server", true],
  ["another member", false],
])("closing %s outlasts its time limit on a slow disk that works", async (_, isServer) => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const disk = new Disk(world);
  const options = { timing, wrapDevice: disk.wrapDevice };
  const server = await world.open(options);
  const { member } = isServer ? server : await world.open(options);
  const items = await member.dataset();
  await world.finish(items.put("k", "1"));
  await world.finish(items.snapshot("before"));
  await world.finish(items.put("k", "2"));
  disk.delayMs = 600;
  const since = world.clock.now();

  await world.finish(member.close());

  expect(world.clock.now() - since).toBeGreaterThan(CLOSE_MS);
  disk.delayMs = 0;
  const next = await world.open();
  expect(textOf(await world.finish((await next.member.dataset()).get("k")))).toBe("2");
  expect((await world.finish(next.member.status())).quarantine).toEqual([]);
});

test("closing gives up if only slow heartbeats reach the disk, and no server answers", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  let [delayMs, slowCount] = [0, 0];
  const wrapDevice = (device: BlockDevice): BlockDevice =>
    deviceWith(device, {
      async write(offsetBytes, bytes, options) {
        if (delayMs > 0) await sleep(world.clock, delayMs).then(() => (slowCount += 1));
        await device.write(offsetBytes, bytes, options);
      },
    });
  const server = await world.open();
  // It lacks the votes to replace the server, and so writes heartbeats for ever.
  const { member } = await world.open({ timing, wrapDevice, votes: 2 });
  server.host.kill();
  delayMs = 600;
  const since = world.clock.now();

  await expect(world.finish(member.close())).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSE_TIMEOUT" });

  expect(slowCount).toBeGreaterThan(5);
  expect(world.clock.now() - since).toBeLessThan(2 * CLOSE_MS);
});

test("closing gives up at a step that never ends, although the server answers other requests at once", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const [{ member }, other] = [await world.open({ timing }), await world.open()];
  const items = await other.member.dataset();
  Object.assign(member.store, { close: () => new Promise(() => {}) });
  const since = world.clock.now();
  const closing = member.close();
  const commit = async (): Promise<void> => {
    for (let round = 0; round < 40; round += 1) {
      await items.setProperties({ user: { round: String(round) } });
      await sleep(world.clock, CLOSE_MS / 20);
    }
  };
  const committing = commit();

  await expect(world.finish(closing)).rejects.toMatchObject({ facts: { step: "write-back" } });

  expect(world.clock.now() - since).toBeLessThan(CLOSE_MS + 500);
  await world.finish(committing);
});
