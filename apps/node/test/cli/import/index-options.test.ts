/* Imports into a collection whose indexes have options. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { all, openHere } from "@holdfast/database/test/stage";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Collection, IndexDeclaration } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const place = useWorkplace();
const LONG = { tags: "long" };
const LIVE = { email: { fields: ["email"], unique: true, where: { deletedAt: null } } };
let count = 0;

interface Users extends AsyncDisposable {
  readonly users: Collection;
  /** Imports a text, and resolves with its warnings or its refusal. */
  readonly load: (text: string, ...flags: string[]) => Promise<string[]>;
}

async function usersWith(
  indexes: Readonly<Record<string, IndexDeclaration<Record<string, unknown>>>>,
): Promise<Users> {
  const folder = join(place.directory, `data${(count += 1)}`);
  const db = await openHere(folder);
  return {
    users: await db.collection("users", { indexes }),
    async load(text, ...flags) {
      await writeFile(`${folder}.source`, text);
      const words = ["import", folder, `${folder}.source`, "--key", "id", "--collection", "users", "--quiet"];
      const { code, stderr } = await runHere([...words, "--replace", ...flags]);
      const lines = stderr.split("\n").slice(0, -1);
      return code === 0 ? lines : [`refused: ${lines.at(-1)}`];
    },
    [Symbol.asyncDispose]: () => db.close(),
  };
}

const one = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)];

test("an empty cell does not keep live users out of a unique index", async () => {
  await using shop = await usersWith(LIVE);
  const table = "id,email,deletedAt\n1,ada,2026-01-01\n2,bo,\n3,ada,\n";

  expect(await shop.load(table)).toEqual(
    one(/^refused.*line 3: "deletedAt" is the text "", and not null.*"email".*add --null '';/),
  );
  expect(await shop.load(table, "--null", "", "--null", "NULL")).toEqual([]);
  expect(await shop.users.by("email").count()).toBe(2);
  expect(await shop.load("id,email,deletedAt\n4,bo,\n", "--null=")).toEqual(one(/line 2.*NOT_UNIQUE/));
});

test("an import names each other way to miss a condition on null", LONG, async () => {
  await using shop = await usersWith(LIVE);

  for (const [source, warning] of [
    ["id,email,deletedAt\n1,ada,\\N\n", /^refused.*add --null '\\N';/],
    ['"id","email","deletedAt"\n"1","ada",""\n', /^refused.*--null '""' for a cell in quotes/],
    ['{"id":1,"email":"ada","deletedAt":""}', /^refused.*write null in the source/],
    ["id,email,deletedAt\n1,ada,0\n", /"email" gets no imported record.*is null, and line 2 has "0"/],
    ["id,email,deleted_at\n1,ada,x\n", /no column "deletedAt".*takes it as null.*rename "deleted_at"/],
    ['{"id":1,"email":"ada","DeletedAt":5}', /rename "DeletedAt"/],
  ] as const)
    expect(await shop.load(source)).toEqual(one(warning));
  expect(await shop.load('{"id":1,"email":"ada"}\n{"id":2,"Email":7,"deletedAt":5}')).toEqual([]);
});

test(
  "a cell that only looks like the value of a condition is refused, or causes a warning",
  LONG,
  async () => {
    const indexes = { open: { fields: ["id"], where: { paid: false, state: "open" } } };
    await using shop = await usersWith(indexes);
    const typed = ["--types", "paid=boolean"];

    expect(await shop.load("id,paid,state\na,false,open\n")).toEqual(
      one(/^refused.*has text.*is false.*paid=boolean/),
    );
    expect(await shop.load('{"id":"a","paid":0,"state":"open"}')).toEqual(
      one(/^refused.*has numbers.*paid=boolean/),
    );
    expect(await shop.load("id,paid,state\na,0,open\nb,0,Open\n", ...typed)).toEqual(
      one(/"state" is text such as "Open", and not "open", in 1 record, first in line 3/),
    );
    expect(await shop.load("id,paid\na,0\n", ...typed)).toEqual(one(/no column "state".*neither finds/));
    expect(await shop.load("id,paid,state\na,0,open\nb,1,done\n", ...typed)).toEqual([]);
  },
);

test("a bigint meets a condition on its number, as it does in the index", LONG, async () => {
  await using shop = await usersWith({ first: { fields: ["id"], where: { level: 1 } } });

  expect(await shop.load("id,level\na,1\n", "--types", "level=bigint")).toEqual([]);
  expect(await shop.users.by("first").count()).toBe(1);
  expect(await shop.load("id,level\nb,2\n", "--types", "level=bigint")).toEqual(one(/no imported record/));
});

test("a field with nulls is checked like any other, and its empty cells are named", LONG, async () => {
  const parent = { path: "parent", nulls: true };
  await using shop = await usersWith({ parent: { fields: [parent] } });

  expect(await shop.load("id,parent\na,\nb,a\n")).toEqual(one(/^refused.*not null.*--null ''/));
  expect(await shop.load("id,parent\na,\nb,a\n", "--types", "parent=text")).toEqual([]);
  expect(await shop.load("id,Parent\na,x\n")).toEqual(one(/takes it as null.*rename "Parent"/));
  expect(await shop.load("id,parent\na,\nb,7\n", "--null", "")).toEqual([]);
  expect(await shop.load('{"id":"c","parent":7}')).toEqual(
    one(/^refused.*has numbers in the source, but text/),
  );
  expect(await shop.load('{"id":"c"}')).toEqual([]);
});

test(
  "the advice for text among instants works, and no type is advised that the index would refuse",
  LONG,
  async () => {
    await using shop = await usersWith({
      at: { fields: ["at"] },
      day: { fields: ["day"] },
      any: { fields: ["any"], mixedTypes: true },
    });
    await shop.users.put("a", {
      at: new Temporal.Instant(1n),
      day: Temporal.PlainDate.from("2027-01-31"),
      any: 1,
    });
    const [at, day, any] = ["at", "day", "any"].map((name) =>
      JSON.stringify({ id: name, [name]: "2027-02-01" }),
    );
    const refusalsOf = async (source = "", ...flags: string[]): Promise<string[]> =>
      (await shop.load(source, ...flags)).filter((line) => line.startsWith("refused"));

    expect(await refusalsOf(at)).toEqual(one(/but dates in the index.*add --types at=date;/));
    expect(await refusalsOf(at, "--types", "at=date")).toEqual([]);
    expect(await shop.users.by("at").count({ from: new Date(0) })).toBe(2);
    expect(await refusalsOf(day)).toEqual(one(/line 1: .*Temporal.PlainDate.*NOT_INDEXABLE/));
    expect(await refusalsOf(any)).toEqual(one(/or --types any=text to store it as it is/));
    expect(await refusalsOf(any, "--types", "any=text")).toEqual([]);
  },
);

test("a list in a cell does not become one element", LONG, async () => {
  const fields = ["tags", "logins.host"].map((path) => ({ path, each: true }));
  await using shop = await usersWith(
    Object.fromEntries(fields.map((field, at) => [`i${at}`, { fields: [field] }])),
  );
  const table = 'id,tags,logins\na,"[""x"",""y""]","[{""host"":""h""}]"\n';

  for (const source of [table, JSON.stringify({ id: "a", tags: '["x"]', logins: "[]" })]) {
    expect(await shop.load(source)).toEqual(one(/^refused.*"tags" is the text.*one element.*tags=json/));
    expect(await shop.load(source, "--types", "tags=json")).toEqual(
      one(/^refused.*"logins" is the text.*"logins.host".*logins=json/),
    );
  }
  expect(await shop.load(table, "--types", "tags=json,logins=json")).toEqual([]);
  const numbered = '{"id":"b","tags":[1],"logins":[{"Host":"h"}]}';
  expect(await shop.load(numbered)).toEqual(one(/^refused.*"tags" has numbers.*tags=text/));
  expect(await shop.load(numbered, "--types", "tags=text")).toEqual(
    one(/no field "logins.host".*rename "Host"/),
  );
  expect(await shop.load('{"id":"b","tags":"x","logins":[]}\n{"id":"c","tags":["1","a,b"]}')).toEqual([]);
});

test.each([
  ["id,points\na,30\n", "number", 30],
  ['{"id":"a","points":"30"}', "number", 30],
  ["id,points\na,2027-01-31\n", "date", new Date("2027-01-31")],
  ["id,points\na,true\n", "boolean", true],
])("queries do not miss %j in an index that is still empty", async (source, type, value) => {
  await using shop = await usersWith({ points: { fields: ["points"] } });

  expect(await shop.load(source)).toEqual(one(new RegExp(`^refused.*add --types points=${type}, or`)));
  expect(await shop.load(source, "--types", `points=${type}`)).toEqual([]);
  expect(await shop.users.by("points").count({ from: value, to: value })).toBe(1);
});

test("the CSV and the JSON of sqlite3 give the same records", async () => {
  await using shop = await usersWith(LIVE);
  const types = [
    "--types",
    "id=integer,score=real,admin=boolean,at=unix-seconds,deletedAt=unix-milliseconds,tags=json",
  ];
  const csv = `id,score,email,note,admin,at,deletedAt,tags\r\n1,19.99,ada,"",1,1767225600.123,,"[""a""]"\r\n2,20.0,bo,,0,0,1767225600123,\r\n`;
  const json = String.raw`[{"id":1,"score":19.989999999999998436,"email":"ada","note":"","admin":1,"at":1767225600.1229999065,"deletedAt":null,"tags":"[\"a\"]"},
{"id":2,"score":20.0,"email":"bo","note":null,"admin":0,"at":0,"deletedAt":1767225600123,"tags":null}]`;
  const at = new Date("2026-01-01T00:00:00.123Z");

  for (const [source, ...flags] of [[csv, "--null", ""], [json]] as const) {
    await shop.users.deleteRange({ all: true });
    expect(await shop.load(source, ...types, ...flags)).toEqual([]);
    expect((await all(shop.users.scan())).map(({ value }) => value)).toEqual([
      { id: 1, score: 19.99, email: "ada", note: "", admin: true, at, deletedAt: null, tags: ["a"] },
      { id: 2, score: 20, email: "bo", note: null, admin: false, at: new Date(0), deletedAt: at, tags: null },
    ]);
  }
});
