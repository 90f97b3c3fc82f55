import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { expect, test } from "vitest";
import { VolumeAtRest } from "../../src/at-rest/volume-at-rest.ts";
import type { ScanOptions } from "../../src/index.ts";
import { textOf } from "../world/member-world.ts";
import { listed, sleep, withPast, write } from "./past-rig.ts";

const LONG = "l".repeat(1023);
const DESTROYED = { code: "ERR_HOLDFAST_SNAPSHOT_DESTROYED" };

test("a snapshot answers each kind of read as the dataset did", () =>
  withPast(async ({ here, there }) => {
    await write(here, ["a=1", "ab=", "b=2", `${LONG}1=3`, `${LONG}2=4`, "z=5"]);
    await here.delete("z");
    const scans: ScanOptions[] = [
      {},
      { prefix: "a" },
      { prefix: LONG },
      { from: "ab", to: `${LONG}1` },
      { limit: 2 },
      { from: "b", to: "a" },
    ].flatMap((options) => [options, { ...options, reverse: true }]);
    const before = await Promise.all(scans.map((options) => listed(here.scan(options))));
    await here.snapshot("monday");
    await write(here, ["a=new", "aa=new", "b", `${LONG}1`, "z=new"]);

    const monday = there.at("monday");

    expect(await Promise.all(scans.map((options) => listed(monday.scan(options))))).toEqual(before);
    (await monday.get("a"))?.fill(0);
    const values = await monday.getMany(["a", "aa", "ab", `${LONG}1`, "z"]);
    expect(values.map(textOf)).toEqual(["1", undefined, "", "3", undefined]);
  }));

test("a reader of a snapshot does not wait for the lock of a dead writer", () =>
  withPast(async ({ world, other, here, there }) => {
    await there.put("k", "old");
    await there.snapshot("monday");
    await there.at("monday").get("k");
    await there.put("k", "new");
    other.host.kill();
    const startMs = world.clock.now();

    expect(textOf(await here.at("monday").get("k"))).toBe("old");
    expect(world.clock.now() - startMs).toBeLessThan(50);
  }));

test("a scan of a snapshot goes on through merges and a fail-over (V4)", () =>
  withPast(async ({ world, server, other, here, there }) => {
    const lines = (value: string): string[] =>
      Array.from({ length: 300 }, (_, index) => `k${1000 + index}=${value}`);
    const old = lines("o".repeat(4000));
    await write(here, old);
    await here.snapshot("monday");
    const seen: string[] = [];

    for await (const page of there.at("monday").pages()) {
      seen.push(...(await listed(page)));
      for (let round = 0; round < 3; round += 1) {
        await write(there, lines(`new ${round}`));
        await other.member.store.flush();
      }
      if (seen.length > 100 && !server.host.isDead) server.host.kill();
      await sleep(world, 400);
    }

    expect(seen).toEqual(old);
    expect((await other.member.status()).levels.length).toBeGreaterThan(1);
    expect(await listed(there.at("monday").scan({ reverse: true }))).toEqual(old.toReversed());
  }));

test("a handle reports that its snapshot was destroyed, also if the name is given again", () =>
  withPast(async ({ world, here, there }) => {
    await here.put("k", "first");
    await here.snapshot("latest");
    const [near, far] = [here.at("latest"), there.at("latest")];
    await Promise.all([near.get("k"), far.get("k")]);

    await here.destroySnapshot("latest");
    await here.put("k", "second");
    await here.snapshot("latest");

    await expect(near.get("k")).rejects.toMatchObject(DESTROYED);
    await sleep(world, 1000);
    await expect(listed(far.scan())).rejects.toMatchObject(DESTROYED);
    expect(textOf(await there.at("latest").get("k"))).toBe("second");
  }));

test("changes come in key order with deletions, from a snapshot or its bookmark, and resume at each key (V11)", () =>
  withPast(async ({ here, there }) => {
    await write(here, ["a=1", "b=1", "c=1", `${LONG}1=1`]);
    await here.snapshot("monday");
    await here.bookmark("monday", "sent");
    const changes = ["a=2", "b", "bb=", `${LONG}1`, `${LONG}2=2`];
    await write(there, changes);
    await here.snapshot("tuesday");
    await write(here, ["a=3", "c"]);

    expect(await listed(there.changes({ from: "monday", to: "tuesday" }))).toEqual(changes);
    await expect(listed(here.changes({ from: "tuesday", to: "monday" }))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_SNAPSHOT_ORDER",
    });
    await here.destroySnapshot("monday");
    const span = { from: "#sent", to: "tuesday" };
    for (const [index, line] of changes.entries())
      expect(await listed(here.changes({ ...span, after: line.split("=")[0] }))).toEqual(
        changes.slice(index + 1),
      );
    expect(await listed(here.changes({ ...span, prefix: "b", after: "0" }))).toEqual(["b", "bb="]);
    expect(await listed(here.changes({ ...span, prefix: "b", after: "c" }))).toEqual([]);
    expect(await listed(here.changes({ ...span, limit: 2 }))).toEqual(["a=2", "b"]);
    expect(await here.estimateChanges(span)).toEqual({ itemCount: 5, sizeBytes: 2054 });
    expect(await listed(here.changes({ from: "tuesday", to: "tuesday" }))).toEqual([]);
    expect(await listed(here.changes({ to: "tuesday" }))).toEqual(["a=2", "bb=", "c=1", `${LONG}2=2`]);
  }));

test("a volume at rest shows its snapshots and their changes, and refuses to change them", () =>
  withPast(async ({ world, server, other, here }) => {
    await write(here, ["a=1", "b=1"]);
    await here.snapshot("monday");
    await here.hold("monday", "audit");
    const bookmark = await here.bookmark("monday", "sent");
    await write(here, ["a=2", "b"]);
    await here.snapshot("tuesday");
    const snapshots = await here.snapshots();
    await other.member.close();
    await server.member.close();
    await expect(here.at("monday").get("a")).rejects.toThrow("closed");

    const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
    const data = await (await VolumeAtRest.find(superBlock, world))?.dataset();
    if (data === undefined) throw new Error("nobody has it open");

    expect([await data.snapshots(), await data.bookmarks()]).toEqual([snapshots, [bookmark]]);
    expect(await listed(data.at("monday").scan())).toEqual(["a=1", "b=1"]);
    expect(await listed(data.changes({ from: "#sent", to: "tuesday" }))).toEqual(["a=2", "b"]);
    await expect(data.at("monday", { guid: "0".repeat(32) }).get("a")).rejects.toThrow(
      "there is no snapshot",
    );
    await expect(data.snapshot("now")).rejects.toMatchObject({ code: "ERR_HOLDFAST_READ_ONLY" });
  }));
