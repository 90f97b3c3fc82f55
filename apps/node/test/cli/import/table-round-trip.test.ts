/* A table that `export` has written is imported again. `SEED` and `TABLES` choose other random runs. */
import { readFile, writeFile } from "node:fs/promises";
import { all, openHere } from "@holdfast/database/test/stage";
import { SeededRandom } from "@holdfast/memory-ports";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const TABLES = Number(process.env["TABLES"] ?? 60);

const SIGNS = `=+-@'",;|\t\r\n \\\0\uFEFF\u00A0＝é1a`.split("");
const WORDS = [
  "key",
  "_key",
  "Key",
  "value",
  "base64:",
  "1.0",
  "007",
  "-5",
  "😀",
  "\r\n",
  "\\N",
  "---",
  "Total",
  "sep=;",
  "null",
];
const FORMS = [[], ["--separator", ";", "--decimal", ","], ["--format", "tsv"], ["--separator", "|"]];

type Texts = Record<string, string>;

useWorkplace();

const refusal = (pattern: RegExp) => ({ code: 2, stderr: expect.stringMatching(pattern) });

test("a CSV export does not come back with apostrophes in keys and phone numbers", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.put("@ada", { phone: "+49 30 123" });
  await runHere(["export", folder, `${folder}.csv`]);
  // A spreadsheet saves the table without its quotes.
  await writeFile(`${folder}.saved.csv`, (await readFile(`${folder}.csv`, "utf8")).replaceAll('"', ""));

  for (const name of ["csv", "saved.csv"]) {
    const words = ["import", folder, `${folder}.${name}`, "--key", "key", "--collection", name];

    expect(await runHere(words)).toMatchObject(refusal(/line 2 .*apostrophe.*"--cells guarded"/));
    expect(await runHere([...words, "--cells", "guarded"])).toMatchObject({ code: 0, stderr: "" });
    expect(await (await db.collection(name)).get("@ada")).toEqual({ key: "@ada", phone: "+49 30 123" });
  }
});

test("the null of an export does not come back as an empty text", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.put("a", { none: null, empty: "" });
  await runHere(["export", folder, `${folder}.csv`]);
  const words = ["import", folder, `${folder}.csv`, "--key", "key", "--collection", "copy"];

  expect(await runHere(words)).toMatchObject(refusal(/line 2 .*"--cells guarded" makes it null/));
  await runHere([...words, "--cells", "guarded"]);
  expect(await (await db.collection("copy")).get("a")).toEqual({ key: "a", none: null, empty: "" });
});

test("the text 12 of a dataset does not come back as a number, nor its bytes as text", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const copy = await db.dataset("copy");
  await copy.put("other", 1);
  await db.put("a", "12");
  await runHere(["export", folder, `${folder}.csv`]);
  await writeFile(`${folder}.bytes.csv`, '"key","value"\r\n"b","base64:wcM="\r\n');
  const load = (name: string, ...words: string[]) =>
    runHere(["import", folder, `${folder}.${name}`, "--dataset", "copy", ...words]);

  expect(await load("csv")).toMatchObject(refusal(/line 2: .*--string/));
  expect(await load("bytes.csv", "--string", "--cells", "guarded")).toMatchObject(refusal(/--format jsonl/));
  await load("csv", "--string");
  expect(await copy.get("a")).toBe("12");
});

test(
  `the keys and texts of any collection come back, at once or with the option that the refusal names (SEED=${SEED})`,
  { tags: "long" },
  async () => {
    const [random, folder] = [new SeededRandom(SEED), await newFolder()];
    const db = await openHere(folder);
    const below = (bound: number): number => Number(random.u64() % BigInt(bound));
    const some = <T>(most: number, make: () => T): T[] => Array.from({ length: below(most + 1) }, make);
    const piece = (): string =>
      (below(3) === 0 ? WORDS[below(WORDS.length)] : SIGNS[below(SIGNS.length)]) ?? "";
    let refusedCount = 0;

    for (let round = 0; round < TABLES; round += 1) {
      const text = (): string => some(1 + (round % 5), piece).join("");
      const names = [...new Set(some(3, text))];
      let keyName = "key";
      while (names.includes(keyName)) keyName = `_${keyName}`;
      const recordOf = (make: (name: string) => string): Texts =>
        Object.fromEntries(names.map((name) => [name, make(name)]));
      const records = new Map(
        [piece(), ...some(4, () => piece() + text())].map((key) => [key, recordOf(text)]),
      );
      if (below(5) === 0)
        records.set(
          keyName,
          recordOf((name) => name),
        );
      const [source, file] = [await db.collection(`source${round}`), `${folder}.${round}.csv`];
      await source.batch(Array.from(records, ([key, value]) => ({ key, value })));
      const form = FORMS[below(FORMS.length)] ?? [];
      await runHere(["export", folder, file, "--collection", `source${round}`, ...form]);
      const table = await readFile(file, "utf8");
      const words = ["import", folder, file, "--collection", `copy${round}`, "--key", keyName];

      let result = await runHere(words);
      // A key such as 1.0 has its own refusal, which may come before that of an apostrophe.
      for (const advice of [
        ["--types", `${keyName}=text`],
        ["--cells", "guarded"],
      ]) {
        if (!result.stderr.includes(advice.join(" "))) continue;
        words.push(...advice);
        [result, refusedCount] = [await runHere(words), refusedCount + 1];
      }

      const copied = await all<{ key: string; value: unknown }>((await db.collection(`copy${round}`)).scan());
      expect({ table, ...result }).toMatchObject({ table, code: 0, stderr: "" });
      expect({ table, records: new Map(copied.map(({ key, value }) => [key, value])) }).toEqual({
        table,
        records: new Map(Array.from(records, ([key, value]) => [key, { [keyName]: key, ...value }])),
      });
    }

    expect(refusedCount).toBeGreaterThan(0);
    expect(refusedCount).toBeLessThan(TABLES);
  },
);
