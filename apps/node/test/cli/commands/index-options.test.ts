/* Commands on indexes that have options. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { openHere } from "@holdfast/database/test/stage";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const place = useWorkplace();

const INDEXES = {
  slug: { fields: [{ path: "slug", ignoreCase: true }], unique: true, where: { deletedAt: null } },
  tag: {
    fields: [
      { path: "tags", each: true },
      { path: "at", descending: true },
    ],
  },
  parent: { fields: [{ path: "parent", nulls: true }] },
  plain: { fields: ["parent"] },
  children: { fields: ["parent", "at"], include: ["slug"] },
} as const;

/** Runs commands whose words have no spaces, on a closed database with the collection "posts". */
async function made(name: string) {
  const folder = join(place.directory, name);
  await using db = await openHere(folder);
  const posts = await db.collection("posts", { indexes: INDEXES });
  await posts.put("a", { slug: "Köln", tags: ["db", "js"], at: 1 });
  await posts.put("b", { slug: "Ulm", tags: ["db"], at: 2, parent: "null" });
  const run = (line: string) => runHere(line.split(" ").toSpliced(1, 0, folder));
  return { folder, run, indexes: await posts.indexes() };
}

test("commands query and keep indexes that have options", async () => {
  const { run } = await made("queries");
  const keysBy = async (range: string) =>
    (await run(`scan --collection posts --keys-only --index ${range}`)).stdout;

  expect((await run('put c {"slug":"KÖLN"} --collection posts')).stderr).toContain('the same slug as "a"');
  expect(await keysBy("slug --equals kÖLN")).toBe("a\n");
  expect(await keysBy("tag --equals db --from 1")).toBe("b\na\n");
  expect([
    await keysBy("parent --equals null"),
    await keysBy('parent --equals "null"'),
    await keysBy("plain --equals null"),
  ]).toEqual(["a\n", "b\n", "b\n"]);
  expect((await run("check")).code).toBe(0);
});

test("an export carries the options", async () => {
  const { folder, run, indexes } = await made("exports");
  await run(`export ${folder}.ndjson --collection posts`);

  const imported = await run(`import ${folder}.ndjson --collection copy`);

  expect([imported.code, imported.stderr]).toEqual([0, ""]);
  const copy = await (await openHere(folder)).collection("copy");
  expect([await copy.indexes(), await copy.by("tag").count()]).toEqual([indexes, 3]);
  expect(indexes.at(-1)).toMatchObject({ name: "children", include: ["slug"] });
  expect(await copy.explain({ where: { parent: "null" }, by: ["slug"] })).toMatchObject({
    index: "children",
    readsRecords: false,
  });
});

test("reindex adds an index with options, warns of an empty one, and drops it", async () => {
  const { run } = await made("reindex");

  expect(
    await run('reindex posts --quiet --add topic={"fields":[{"path":"tags","each":true}]}'),
  ).toMatchObject({ code: 0, stderr: "" });
  expect((await run("count --collection posts --index topic")).stdout).toBe("3\n");
  expect((await run("reindex posts --quiet --add slgu")).stderr).toContain("remove it with --drop slgu");
  expect(JSON.parse((await run("reindex posts --drop slgu --json")).stdout)).toMatchObject({
    dropped: "slgu",
    collections: [{ indexes: [...Object.keys(INDEXES), "topic"] }],
  });
  expect((await run("reindex posts --drop slgu")).stderr).toContain('has no index "slgu"');
  expect((await run("reindex --drop slug")).code).toBe(2);
  expect((await run("reindex posts --add topic={fields}")).code).toBe(2);
});

test("reindex adds included fields, also to an index that exists, and a put keeps them right", async () => {
  const { folder, run } = await made("include");

  for (const index of [
    'time={"fields":["at"],"include":["slug"]}',
    'plain={"fields":["parent"],"include":["at"]}',
  ])
    expect(await run(`reindex posts --quiet --add ${index}`)).toMatchObject({ code: 0, stderr: "" });
  await run('put b {"slug":"Bonn","at":2} --collection posts');

  expect((await run("check")).code).toBe(0);
  const posts = await (await openHere(folder)).collection("posts");
  const included = Object.fromEntries((await posts.indexes()).map(({ name, include }) => [name, include]));
  expect(included).toMatchObject({ time: ["slug"], plain: ["at"] });
  expect(await posts.totals({ where: { at: 2 }, min: ["slug"] })).toMatchObject([{ min: { slug: "Bonn" } }]);
});

test("no command shows the notes of an index, or takes them for one", async () => {
  const { folder, run } = await made("notes");
  const namesAfter = async (line: string) =>
    JSON.parse((await run(`${line} --json`)).stdout).collections[0].indexes.toSorted();

  expect(await namesAfter("reindex --quiet")).toEqual(Object.keys(INDEXES).toSorted());
  expect(await namesAfter("reindex posts --drop plain")).toEqual(["children", "parent", "slug", "tag"]);
  expect((await run("reindex posts --drop children?")).stderr).toContain('has no index "children?"');
  expect((await run("count --collection posts --index children?")).code).not.toBe(0);
  expect((await run("count --collection posts --index none")).stderr).not.toContain("children?");
  await run(`export ${folder}.ndjson --collection posts`);
  expect(await readFile(`${folder}.ndjson`, "utf8")).not.toContain("children?");
});
