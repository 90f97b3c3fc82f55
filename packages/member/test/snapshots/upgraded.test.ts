/*
 * Rows of release 0.1.0 have a lock's token where later rows have their cuts (fixtures/make-volume.mjs).
 */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import type { Member } from "../../src/index.ts";
import { changesOf, itemsAfter, ROUNDS } from "../fixtures/items.mjs";
import { MemberWorld } from "../world/member-world.ts";
import { listed } from "./past-rig.ts";

const linesAfter = (rounds: number): string[] => itemsAfter(rounds).map(([key, value]) => `${key}=${value}`);

test("the first call on a volume of the first release may be a snapshot, which outlasts merges and restores it", async () => {
  const image = brotliDecompressSync(readFileSync(new URL("../fixtures/format-1.br", import.meta.url)));
  const world = MemberWorld.of(image);
  const { opening, host } = world.begin();
  const [first, end] = [ROUNDS + 2, ROUNDS + 8];
  const story = async (member: Member): Promise<void> => {
    const main = await member.dataset();
    await main.snapshot("old");
    await main.put("extra", "1");
    await main.snapshot("next");
    await main.delete("extra");
    host.lines.length = 0;
    for (let round = first; round < end; round += 1) {
      await main.batch(changesOf(round));
      await member.store.flush();
    }
    await main.snapshot("new");

    expect(await listed(main.at("old").scan())).toEqual(linesAfter(first));
    expect(await listed(main.changes({ from: "old", to: "next" }))).toEqual(["extra=1"]);
    await main.rollback("old");
    expect(await listed(main.scan())).toEqual(linesAfter(first));
    expect(await listed((await main.clone("new", "twin")).scan())).toEqual(linesAfter(end));
    expect(await listed((await member.dataset("others")).scan())).toEqual(["other=dataset"]);
  };

  await world.finish(opening.then(story));

  expect(host.events).toContain("compaction.done");
});
