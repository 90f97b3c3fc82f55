/* The real jq and LibreOffice read what `holdfast export` writes, and `holdfast import` reads what the real psql prints. */
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { openHere } from "@holdfast/database/test/stage";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const KEPT = [
  "007",
  "1.10",
  "1234567890123456789",
  "2027-01-31",
  "1/2",
  "1e3",
  "true",
  "-5",
  "Zoë 東京 😀",
  'a,"b";c',
];
const FORMULAS = ["=1+1", '=CONCAT("a","b")', "+1+1", "-1+1", "@SUM(1)"];
const NUMBERS = [-5, 19.99, 123_456_789_012_345];

const LOCALES = [
  { language: "English", code: 1033, separator: ",", words: [] },
  { language: "German", code: 1031, separator: ";", words: ["--separator", ";", "--decimal", ","] },
];

const ENTITIES: Readonly<Record<string, string>> = { "&apos;": "'", "&quot;": '"' };

const place = useWorkplace();
const run = promisify(execFile);
const has = (program: string): boolean => spawnSync(program, ["--version"]).status === 0;

async function exported(
  file: string,
  items: readonly { key: string; value: unknown }[],
  ...words: string[]
): Promise<string> {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.batch(items);
  await db.close();
  await rm(place.path(file), { force: true });
  await place.succeed(["export", folder, file, ...words]);
  return place.path(file);
}

/** The separators, the quote, UTF-8, the first line, no types of columns, the language, and whether quoted cells are text. */
function filterOf(separators: string, code: number, quoted: "text" | "guessed"): string {
  const codes = separators.split("").map((separator) => separator.codePointAt(0));
  return `--infilter=CSV:${codes.join("/")},34,76,1,,${code},${quoted === "text"}`;
}

/** The cells of a table as LibreOffice has read them: a number, a text, or the kind of another cell. */
async function cellsInSpreadsheet(file: string, ...options: string[]): Promise<unknown[]> {
  const profile = `-env:UserInstallation=${pathToFileURL(place.path("profile")).href}`;
  await run("soffice", [
    profile,
    "--headless",
    ...options,
    "--convert-to",
    "fods",
    "--outdir",
    place.path("."),
    file,
  ]);
  const sheet = await readFile(file.replace(/csv$/, "fods"), "utf8");
  return Array.from(
    sheet.matchAll(/<table:table-cell ([^>]*[^/])>\s*<text:p>(.*)<\/text:p>/g),
    ([, facts = "", text = ""]) => {
      if (facts.includes("table:formula")) return { formula: text };
      if (facts.includes('value-type="string"'))
        return text.replaceAll(/&\w+;/g, (name) => ENTITIES[name] ?? name);
      const number = /office:value="(.*?)"/.exec(facts)?.[1];
      return number === undefined ? { other: text } : Number(number);
    },
  );
}

test.skipIf(!has("jq"))(
  "jq reads an export, and what it passes on imports with its types (needs jq)",
  async () => {
    const value = {
      at: new Date(0),
      id: 1234567890123456789n,
      texts: KEPT,
      by: new Map([["a", Number.NaN]]),
    };
    const odd = { "\ud800": new Date(0) };
    const file = await exported("items.jsonl", [
      { key: "a", value },
      { key: "b", value: odd },
    ]);
    const copy = await newFolder();
    await place.succeed(["init", copy]);

    const fields = await run("jq", ["-c", 'select(.key == "a") | .value | fromjson', file]);
    await place.succeed(["import", copy, "-"], { input: (await run("jq", [".", file])).stdout });

    expect(JSON.parse(fields.stdout)).toEqual({
      at: "1970-01-01T00:00:00.000Z",
      id: "1234567890123456789",
      texts: KEPT,
      by: [["a", "NaN"]],
    });
    expect(await (await openHere(copy)).getMany(["a", "b"])).toEqual([value, odd]);
  },
);

test.skipIf(!has("soffice")).for(LOCALES)(
  "LibreOffice in $language runs no cell of a table, and changes none (needs soffice)",
  async ({ code, separator, words }) => {
    const values = [...KEPT, ...FORMULAS, ...NUMBERS, new Date(0), -1234567890123456789n];
    const keys = values.map((_, at) => `=${10 + at}`);
    const items = keys.map((key, at) => ({ key, value: { "=2+2": values[at] } }));
    const file = await exported("items.csv", items, ...words);
    const cells = [
      ...KEPT,
      ...FORMULAS.map((text) => `'${text}`),
      ...NUMBERS,
      "1970-01-01T00:00:00.000Z",
      "-1234567890123456789",
    ];

    const quotedAsText = await cellsInSpreadsheet(file, filterOf(separator, code, "text"));
    const guessed = await cellsInSpreadsheet(file, filterOf(separator, code, "guessed"));
    await exported("items.csv", items, ...words, "--cells", "plain");
    const plain = await cellsInSpreadsheet(file, filterOf(separator, code, "text"));

    expect(quotedAsText).toEqual(["key", "'=2+2", ...keys.flatMap((key, at) => [`'${key}`, cells[at]])]);
    expect(plain).toEqual(
      quotedAsText.map((cell) => (typeof cell === "string" ? cell.replace(/^'/, "") : cell)),
    );
    expect(guessed).toHaveLength(quotedAsText.length);
    expect(guessed).not.toContainEqual({ formula: expect.anything() });
    // The page warns of this: no CSV keeps such a text from a spreadsheet that guesses types.
    expect([guessed[3], guessed[5]]).toEqual([7, separator === "," ? 1.1 : "1.10"]);
  },
);

test.skipIf(!has("soffice")).for([";", "\t", "|"])(
  "LibreOffice runs no cell of a table with commas that it splits at %j (needs soffice)",
  async (separator) => {
    const texts = ["=1+1", "x;=1+1;", "x\t=1+1\t", "x|=1+1|", "x\n=1+1\n", "x\r=1+1\r", 'x;"=1+1";'];
    const items = texts.map((text, at) => ({ key: String(at), value: { n: 1, text, last: 1 } }));
    const formulasIn = async (file: string, ...words: string[]): Promise<unknown[]> =>
      (
        await cellsInSpreadsheet(await exported(file, items, ...words), filterOf(separator, 1031, "guessed"))
      ).filter((cell) => Object.hasOwn(Object(cell), "formula"));

    expect(await formulasIn("guarded.csv")).toEqual([]);
    expect(await formulasIn("plain.csv", "--cells", "plain")).not.toEqual([]);
  },
);

test.skipIf(!existsSync("/usr/bin/pg_virtualenv"))(
  "the rows that psql prints, also by COPY, import with their texts (needs postgresql)",
  async () => {
    const texts = [
      "one\ntwo",
      String.raw`C:\tmp \N`,
      '"Heroes"',
      "C++",
      "東京 😀 and more text\n\n  indented+",
      "a.\n",
      "",
    ];
    const values = texts.map((text, at) => `(${at}, $$${text}$$, $$${texts.at(-at)}$$)`);
    const query = `SELECT * FROM (VALUES ${values.join()}) AS t (id, a, b)`;
    const prints = [
      { file: "copy", commands: [`COPY (${query}) TO STDOUT (HEADER)`], words: ["--cells", "postgres"] },
      {
        file: "bars",
        commands: [`COPY (${query}) TO STDOUT (HEADER, DELIMITER '|')`],
        words: ["--cells", "postgres"],
      },
      { file: "aligned", commands: [query], words: [] },
      { file: "framed", commands: [String.raw`\pset border 2`, query], words: [] },
      { file: "boxed", commands: [String.raw`\pset linestyle unicode`, query], words: [] },
    ];
    const commands = prints.flatMap(({ file, commands: own }) => [
      String.raw`\o ` + place.path(file),
      ...own,
    ]);
    await run(
      "pg_virtualenv",
      [
        "-t",
        "-i",
        "--no-sync --encoding=UTF8 --no-locale",
        "psql",
        "-Xq",
        ...commands.flatMap((command) => ["-c", command]),
      ],
      {
        env: { ...process.env, PGCLIENTENCODING: "UTF8" },
      },
    );
    const folder = await newFolder();
    const db = await openHere(folder);

    for (const { file, words } of prints) {
      await place.succeed(["import", folder, file, "--collection", file, "--key", "id", ...words]);

      expect(await (await db.collection(file)).getMany(texts.map((_, at) => String(at)))).toEqual(
        texts.map((a, at) => ({ id: String(at), a, b: texts.at(-at) })),
      );
    }
  },
);
