/* An import that exits with 0 has stored each value of its file so that a program reads it back. */
import { writeFile } from "node:fs/promises";
import { all, openHere } from "@holdfast/database/test/stage";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const [ID, NEXT_ID] = ["1500000000000000001", "1500000000000000002"];

useWorkplace();

async function targetOf(kind: string) {
  const folder = await newFolder();
  const db = await openHere(folder);
  const items = kind === "dataset" ? await db.dataset("things") : await db.collection("things");
  let count = 0;
  return {
    db,
    items,
    stored: async () =>
      Object.fromEntries(
        (await all<{ key: string; value: unknown }>(items.scan())).map(({ key, value }) => [key, value]),
      ),
    async load(source: string, flags = "") {
      const file = `${folder}.${(count += 1)}`;
      await writeFile(file, source);
      return await runHere([
        "import",
        folder,
        file,
        `--${kind}`,
        "things",
        ...flags.split(" ").filter(Boolean),
      ]);
    },
    [Symbol.asyncDispose]: () => db.close(),
  };
}

const refusal = (pattern: RegExp) => ({ code: 2, stderr: expect.stringMatching(pattern) });
const QUIET = { code: 0, stderr: "" };

describe.each(["dataset", "collection"])("in a %s", (kind) => {
  test("the first of two rows with one key is not lost", async () => {
    await using target = await targetOf(kind);
    const source = "order,article\n7,tea\n7,tea\n7,milk\n8,jam\n";

    for (const flags of ["--dry-run", "--batch 1", "--batch 100"])
      expect(await target.load(source, `--key order ${flags}`)).toMatchObject(
        refusal(/line 4: an earlier record has the key "7".*--replace/),
      );
    expect(await target.stored()).toEqual({ 7: { order: "7", article: "tea" } });

    expect(await target.load(source, "--key order,article")).toMatchObject(QUIET);
    expect(await target.load(source, "--key order --key article")).toMatchObject(QUIET);
    expect(Object.keys(await target.stored())).toEqual(["7", "7/milk", "7/tea", "8/jam"]);
  });

  test("February does not overwrite January, and an import can be repeated", async () => {
    await using target = await targetOf(kind);
    await target.items.put("00000000", { sum: 1.5, month: "january" });
    const [same, other] = ['{"month": "january", "sum": 1.50}\n', '{"month":"february"}\n'];
    const flags = "--number=";

    expect(await target.load(same + same, flags)).toMatchObject(QUIET);
    for (const more of ["--dry-run", ""])
      expect(await target.load(other, `${flags} ${more}`)).toMatchObject(
        refusal(/line 1: another value is stored under the key "00000000".*--replace/),
      );
    expect(await target.load(other + same + other, `${flags} --skip-invalid --dry-run`)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^would import 2 records.*skipped 1/),
    });
    expect(await target.items.get("00000000")).toEqual({ sum: 1.5, month: "january" });

    expect((await target.load(other, `${flags} --replace`)).stdout).toContain("replaced 1 existing item");
    expect(await target.items.get("00000000")).toEqual({ month: "february" });
  });

  test("of two imports at once with the same keys, one fails", async () => {
    await using target = await targetOf(kind);
    const months = ["january", "february"];

    const results = await Promise.all(
      months.map((month) => target.load(`month,n\n${`${month},1\n`.repeat(200)}`, "--number n --batch 50")),
    );

    expect(new Set(results.map(({ code }) => code))).toEqual(new Set([0, 2]));
    const month = months[results.findIndex(({ code }) => code === 0)];
    expect(Object.values(await target.stored())).toEqual(
      Array.from({ length: 200 }, () => ({ month, n: "1" })),
    );
  });

  test("a record that has expired does not delete a stored value", async () => {
    await using target = await targetOf(kind);
    await target.items.put("a", { n: 1 });

    await target.load('{"key":"a","value":{"n":1},"expiresAtMs":1600000000000}');

    expect(await target.stored()).toEqual({ a: { n: 1 } });
  });

  test.each([
    ['{"id":"a","name":"tea","name":"Ada"}', "", "name"],
    ['{"id":"a","user":[{"n":1,"n":2}]}', "", "user.n"],
    ['{"id":"a","at":"2027-01-31","n":1,"n":2}', "--types at=date", "n"],
    ['id,user\na,"{""n"":1,""n"":2}"\n', "--types user=json", "user.n"],
  ])("a repeated field is not dropped: %j", async (source, flags, path) => {
    await using target = await targetOf(kind);

    expect(await target.load(source, `--key id ${flags}`)).toMatchObject(
      refusal(new RegExp(`the field "${path}" stands more than once`)),
    );
  });

  test.each([
    [`{"id":"a","by":${ID}}`, "--key id", { id: "a", by: BigInt(ID) }],
    [`{"id":"a","by":[[${ID}],${NEXT_ID}]}`, "--key id", { id: "a", by: [[BigInt(ID)], BigInt(NEXT_ID)] }],
    [`{"id":"a","v":{"to":[{"by":${ID}}]}}`, "--key id --value v", { to: [{ by: BigInt(ID) }] }],
    [`{"id":"a","at":0,"by":${ID}}`, "--key id --types at=unix-seconds", { at: new Date(0), by: BigInt(ID) }],
    [`id,to\na,"{""by"":${ID}}"\n`, "--key id --types to=json", { to: { by: BigInt(ID) } }],
    [`{"key":"a","value":{"by":${ID}}}`, "", { by: BigInt(ID) }],
    [`{"a":{"by":${ID}}}`, "", { by: BigInt(ID) }],
    ['{"id":"a","price":19.989999999999998436}', "--key id", { price: 19.99 }],
  ])("a long number is refused, and the advice keeps it: %j", async (source, flags, value) => {
    await using target = await targetOf(kind);

    const refused = await target.load(source, flags);
    const advice = /add (--types \S+),/.exec(refused.stderr)?.[1];

    expect(refused).toMatchObject(refusal(/programs would get/));
    expect(await target.load(source, `${flags} ${advice}`)).toMatchObject(QUIET);
    expect(await target.items.get("a")).toMatchObject(value);
  });

  test.each([
    ['{"id":1.0}', "1.0"],
    ['{"id":1e0}', "1e0"],
    ["id,n\n1.0,a\n", "1.0"],
  ])("the id in %j does not become a key that no program finds", async (source, written) => {
    await using target = await targetOf(kind);

    expect(await target.load(source, "--key id")).toMatchObject(
      refusal(/--types id=number.*--types id=text/),
    );
    await target.load(source, "--key id --types id=number");
    await target.load(source, "--key id --types id=text");

    expect(await target.stored()).toMatchObject({ 1: { id: 1 }, [written]: { id: written } });
  });

  test("the relaxed and the canonical output of mongoexport give the same records", async () => {
    await using target = await targetOf(kind);
    const line = (joined: unknown, visits: unknown): string =>
      JSON.stringify({ _id: { $oid: "65f0" }, joined: { $date: joined }, visits });
    const relaxed = line("2026-03-02T10:00:00Z", 7);
    const canonical = line({ $numberLong: String(Date.parse("2026-03-02T10:00Z")) }, { $numberInt: "7" });

    expect(await target.load(relaxed, "--key _id")).toMatchObject(refusal(/such as '_id\.\$oid'/));
    for (const [source, key] of [
      [relaxed, "_id.$oid"],
      [canonical, "_id"],
    ] as const)
      expect(
        await target.load(source, `--key ${key} --types _id=text,joined=date,visits=integer`),
      ).toMatchObject(QUIET);
    expect(await target.stored()).toEqual({
      "65f0": { _id: "65f0", joined: new Date("2026-03-02T10:00Z"), visits: 7 },
    });
  });
});

test.each(["key,value\ngreeting,hello\n", '{"key":"greeting","value":"hello"}'])(
  "text that programs cannot read is refused in a new folder: %j",
  async (source) => {
    const folder = await newFolder();
    await runHere(["init", folder]);
    await writeFile(`${folder}.source`, source);

    expect(await runHere(["import", folder, `${folder}.source`])).toMatchObject(
      refusal(/not JSON.*--string/),
    );
    expect(await runHere(["import", folder, `${folder}.source`, "--string"])).toMatchObject(QUIET);
    expect(await (await openHere(folder)).get("greeting")).toBe("hello");
  },
);

test.each(['key,value\na,"{""n"":""5""}"\n', String.raw`{"key":"a","value":"{\"n\":\"5\"}"}`])(
  "an index does not miss a record that comes as text: %j",
  async (source) => {
    await using target = await targetOf("collection");
    await target.db.collection("things", { indexes: { n: { fields: ["n"] } } });

    expect(await target.load(source)).toMatchObject(refusal(/add --types n=number/));
    expect((await target.load(source, "--types n=number --records-only")).code).toBe(0);
    expect(await target.stored()).toEqual({ a: { n: 5 } });
  },
);

test("a column with a comma in its name is one part of a key", async () => {
  await using target = await targetOf("dataset");

  await target.load('"last,first",last,first\na,b,c\n', "--key last,first");

  expect(Object.keys(await target.stored())).toEqual(["a"]);
});
