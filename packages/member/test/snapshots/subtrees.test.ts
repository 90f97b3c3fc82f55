import { expect, test } from "vitest";
import { listed, withPast } from "./past-rig.ts";

const RECURSIVE = { recursive: true };

test("a recursive snapshot follows its datasets through renames, and is destroyed where they stand", () =>
  withPast(async ({ server, other, here }) => {
    const top = await server.member.createDataset("a");
    const deep = await other.member.createDataset("a/b/c", { parents: true });
    const moved = await other.member.createDataset("a/d");
    const all = [top, deep, moved];
    for (const dataset of all) await dataset.put("k", "old");

    expect(await top.snapshot("s", RECURSIVE)).toMatchObject({ dataset: "a", name: "s" });

    for (const dataset of all) await dataset.put("k", "new");
    await server.member.renameDataset("a/d", "d");
    await server.member.createDataset("a/late");
    for (const dataset of all) expect(await listed(dataset.at("s").scan())).toEqual(["k=old"]);
    await deep.hold("s", "job");
    await expect(top.destroySnapshot("s", RECURSIVE)).rejects.toThrow("a/b/c@s");
    expect(await top.snapshots()).toHaveLength(1);
    await deep.release("s", "job");
    await top.destroySnapshot("s", RECURSIVE);
    const left = await Promise.all([here, ...all].map((dataset) => dataset.snapshots()));
    expect(left.flat()).toMatchObject([{ dataset: "d" }]);
  }));

test("the snapshots of a subtree are reported in the order of their datasets' names", () =>
  withPast(async ({ other: { member } }) => {
    for (const name of ["c", "a-b", "a", "b", "a/z"]) await member.createDataset(`main/${name}`);

    const taken = await member.snapshot(["main"], "s", RECURSIVE);

    expect(taken.map(({ dataset }) => dataset)).toEqual(await member.datasets());
  }));
