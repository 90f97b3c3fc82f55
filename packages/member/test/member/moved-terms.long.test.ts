/*
 * Rule T7 on a whole volume: servers die unconfirmed until no bank can be prepared, and the terms go on in an extent.
 */
import { BLOCK_BYTES, type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import {
  layoutFor,
  readSuper,
  renewVolume,
  type StatusReply,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { BlockHeader, BlockType } from "@holdfast/wire-format";
import { expect, test } from "vitest";
import { VolumeAtRest } from "../../src/at-rest/volume-at-rest.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";

const TERMS = 32;
const ROUNDS_MAX = 80;

/** Servers follow one another beside a member that stays. */
class Succession {
  readonly world: MemberWorld;
  readonly guest: TestMember;
  readonly dead: bigint[] = [];
  readonly events: string[] = [];
  /** How many more servers die at their first write of slots, by where it goes. */
  readonly deathsLeft = { firstSlots: 3, extent: 0 };
  server: TestMember;
  written = 0;

  constructor(world: MemberWorld, server: TestMember, guest: TestMember) {
    [this.world, this.server, this.guest] = [world, server, guest];
  }

  static async begin(): Promise<Succession> {
    const world = await MemberWorld.format({ termsMax: TERMS });
    return new Succession(world, await world.open(), await world.open({ listenAddress: undefined }));
  }

  async untilMoved(): Promise<void> {
    for (let round = 0; !this.events.includes("terms.moved"); round += 1) {
      if (round > ROUNDS_MAX) throw new Error("the terms do not move");
      await this.changeServer();
    }
  }

  async changeServer(times = 1): Promise<void> {
    const { world } = this;
    for (let round = 0; round < times; round += 1) {
      if (!this.server.host.isDead) await world.close(this.server);
      const { host, opening, losses } = world.begin({ device: this.#mortal(() => host.kill()) });
      host.onLog = ({ facts }) => this.events.push(facts.event ?? "");
      let member: TestMember["member"] | undefined;
      void opening.then((opened) => (member = opened));
      await world.until(() => host.isDead || member !== undefined);
      await world.clock.advance(1100);
      if (member !== undefined) this.server = { member, host, losses };
      if (host.isDead) continue;
      this.written += 1;
      await world.finish((await this.guest.member.dataset()).put("k", `${this.written}`));
    }
  }

  #mortal(kill: () => void): BlockDevice {
    const { device } = this.world;
    const { dataBlock, dataCount } = layoutFor(device.sizeBytes, TERMS);
    let rid = 0n;
    return deviceWith(device, {
      write: async (offset, bytes, options) => {
        await device.write(offset, bytes, options);
        const { type, writer } = BlockHeader.decode(bytes.subarray(0, BlockHeader.sizeBytes));
        if (type === BlockType.splitterY) rid = writer;
        const block = offset / BigInt(BLOCK_BYTES);
        const where = block >= dataBlock && block < dataBlock + dataCount ? "extent" : "firstSlots";
        if (type !== BlockType.pristine || this.deathsLeft[where] === 0) return;
        this.deathsLeft[where] -= 1;
        this.dead.push(rid);
        kill();
      },
    });
  }
}

async function read(world: MemberWorld, source: Pick<VolumeAtRest, "dataset">): Promise<string | undefined> {
  return textOf(await world.finish((await world.finish(source.dataset())).get("k")));
}

function unaccounted(status: StatusReply): bigint {
  const { freeBlocks, itemBlocks, journalBlocks, grantedBlocks, metadataBlocks, quarantinedBlocks } = status;
  return (
    status.totalBlocks -
    (freeBlocks + itemBlocks + journalBlocks + grantedBlocks + metadataBlocks + quarantinedBlocks)
  );
}

test("elections go on for laps after dead servers hold every bank, and the volume is read at rest (T7)", async () => {
  const run = await Succession.begin();
  const { world, guest } = run;
  await run.untilMoved();

  await run.changeServer(TERMS + 16);

  expect(run.dead).toHaveLength(3);
  expect(run.events.filter((event) => event === "terms.moved")).toHaveLength(1);
  expect(guest.losses).toEqual([]);
  expect(unaccounted(await world.finish(guest.member.status()))).toBe(0n);
  await world.close(guest, run.server);
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  const rest = await world.finish(VolumeAtRest.find(superBlock, world));
  expect(rest && (await read(world, rest))).toBe(`${run.written}`);
});

test("the extent of a server that dies while it writes there is in quarantine, and a renewal finds the next one (T7)", async () => {
  const run = await Succession.begin();
  const { world, guest } = run;
  run.deathsLeft.extent = 1;
  await run.untilMoved();
  await run.changeServer(6);
  const before = await world.finish(guest.member.status());
  await world.close(guest, run.server);

  const { device, clock } = world;
  const { signal } = new AbortController();
  await world.finish(renewVolume({ device, clock, signal, rid: 99n, fenced: new Set(run.dead) }));

  const { member } = await world.open();
  const after = await world.finish(member.status());
  expect(run.dead).toHaveLength(4);
  expect(before.quarantine.find(({ rid }) => rid === run.dead[3])?.blocks).toBeGreaterThan(6 * TERMS);
  expect([unaccounted(before), unaccounted(after)]).toEqual([0n, 0n]);
  expect(after.term).toBeGreaterThan(before.term);
  expect(await read(world, member)).toBe(`${run.written}`);
});
