/* The values of Temporal, and `Float16Array`, in exports and imports. */
import { openHere } from "@holdfast/database/test/stage";
import { shown } from "@holdfast/values/test/arbitraries";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const AT = "2027-01-31T12:00:00.000000001";
const TEXTS = {
  Instant: `${AT}Z`,
  ZonedDateTime: `${AT}+01:00[Europe/Berlin]`,
  PlainDateTime: AT,
  PlainDate: "2027-01-31",
  PlainTime: "12:00:00",
  PlainYearMonth: "2027-01",
  PlainMonthDay: "01-31",
  Duration: "PT1.5S",
};

useWorkplace();

test("an export whose index has two types already is restored, but does not mix the types of other records", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const indexes = { due: { fields: ["due"] } } as const;
  const source = await db.collection("source", {
    indexes,
    migrations: [{ name: "later", upcoming: true }],
  });
  await source.put("a", { due: new Date(0) });
  await source.put("b", { due: "soon" });
  await (await db.collection("dated", { indexes })).put("c", { due: new Date(1) });
  await runHere(["export", folder, `${folder}.jsonl`, "--collection", "source"]);
  const load = (name: string) => runHere(["import", folder, `${folder}.jsonl`, "--collection", name]);

  expect(await load("copy")).toMatchObject({ code: 0 });
  expect(await load("dated")).toMatchObject({ stderr: expect.stringContaining("no query would find both") });
  expect(await (await db.collection("copy", { indexes })).by("due").count()).toBe(2);
});

test.each(["dataset", "collection"] as const)(
  "JSON lines keep Temporal and Float16Array of a %s, and a table has their ISO text",
  async (kind) => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const itemsOf = (name: string) => (kind === "dataset" ? db.dataset(name) : db.collection(name));
    const [source, copy] = [await itemsOf("source"), await itemsOf("copy")];
    const value = {
      ...Object.fromEntries(
        Object.entries(TEXTS).map(([name, text]) => [name, Reflect.get(Temporal, name).from(text)]),
      ),
      Duration: Temporal.Duration.from({ milliseconds: 1500 }),
      halves: Float16Array.of(0.5, 2),
    };
    await source.put("a", value);
    const load = () => runHere(["import", folder, `${folder}.jsonl`, `--${kind}`, "copy"]);

    await runHere(["export", folder, `${folder}.jsonl`, `--${kind}`, "source"]);
    await load();
    const table = await runHere(["export", folder, "-", `--${kind}`, "source", "--format", "csv"]);

    expect(shown(await copy.get("a"))).toBe(shown(value));
    expect(table.stdout.split("\r\n")[1]).toBe(`"a","${Object.values(TEXTS).join('","')}","[0.5,2]"`);
    expect(await load()).toMatchObject({ code: 0 });
    await copy.put("a", { ...value, Instant: new Temporal.Instant(0n) });
    expect(await load()).toMatchObject({ code: 2, stderr: expect.stringContaining("--replace") });
  },
);
