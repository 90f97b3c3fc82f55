/*
 * Members write one set of keys with random lifetimes, while they are killed, closed and replaced. `SEED=7` plays one seed, `SEEDS=100` many.
 */
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import type { ItemOwner } from "../../src/index.ts";
import { sleep } from "../snapshots/past-rig.ts";
import { MemberWorld, type TestMember, textOf } from "../world/member-world.ts";
import { PROMPT_MS, storedKeys } from "./scenarios.ts";

interface Player extends TestMember {
  owner: ItemOwner;
}

const [FIRST, COUNT] = [Number(process.env["SEED"] ?? 1), Number(process.env["SEEDS"] ?? 1)];

/** A fail-over, and the wait for a silent member. */
const EVICTION_MS = 2500;

test.each(Array.from({ length: COUNT }, (_, index) => FIRST + index))(
  "reads and stored items follow a model while members die, seed %i",
  async (seed) => {
    const [world, random] = [await MemberWorld.format(), new SeededRandom(seed)];
    const below = (bound: number): number => random.u32() % bound;
    const join = async (): Promise<Player> => {
      const opened = await world.open();
      return { ...opened, owner: opened.member.itemOwner() };
    };
    const players = [await join(), await join(), await join()];
    const model = new Map<string, { value: string; endMs: number; holder: object | undefined }>();
    const expected = (key: string): string | undefined => {
      const { value, endMs = 0, holder } = model.get(key) ?? {};
      const isHeld =
        holder === undefined || players.some(({ member, owner }) => holder === member || holder === owner);
      return isHeld && endMs > world.clock.wallMs() ? value : undefined;
    };
    const act = async (player: Player, value: string): Promise<void> => {
      const [items, key, kind] = [await player.member.dataset(), `${"ab"[below(2)]}${below(8)}`, below(12)];
      expect(textOf(await items.get(key)), `${key} at step ${value}`).toBe(expected(key));
      if (kind === 0) {
        await player.owner.close();
        player.owner = player.member.itemOwner();
      } else if (kind === 1) await sleep(world, below(300));
      const expiresAtMs = below(2) === 0 ? Math.floor(world.clock.wallMs()) + below(1000) : undefined;
      const ephemeral = [false, true, player.owner][below(3)];
      await items.put(key, value, { expiresAtMs, ephemeral });
      model.set(key, {
        value,
        endMs: expiresAtMs ?? Infinity,
        holder: ephemeral === true ? player.member : ephemeral || undefined,
      });
    };

    for (let round = 0; round < 3; round += 1) {
      for (let step = 0; step < 30; step += 1)
        await world.finish(act(players[below(3)] as Player, `${round}.${step}`));
      // The kill may meet the reaper at any step of its work.
      await world.clock.advance(below(300));
      const gone = players.splice(below(3), 1 + below(3));
      if (below(4) === 0) await world.close(...gone);
      else for (const { host } of gone) host.kill();
      while (players.length < 3) players.push(await join());
      await world.clock.advance(EVICTION_MS + PROMPT_MS);

      const stored = await world.finish(storedKeys((players[0] as Player).member));
      expect(stored).toEqual([...model.keys()].filter((key) => expected(key) !== undefined).sort());
    }
  },
);
