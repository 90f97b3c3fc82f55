/* The real jq and LibreOffice read what `holdfast export` writes. */
import { execFile, spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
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

/** Separator, quote, UTF-8, first line, no types of columns, English, and then whether quoted cells are text. */
const FILTER = "CSV:44,34,76,1,,1033";

const ENTITIES: Readonly<Record<string, string>> = { "&apos;": "'", "&quot;": '"' };

const place = useWorkplace();
const run = promisify(execFile);
const has = (program: string): boolean => spawnSync(program, ["--version"]).status === 0;

async function exported(file: string, items: readonly { key: string; value: unknown }[]): Promise<string> {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.batch(items);
  await db.close();
  await place.succeed(["export", folder, file]);
  return place.path(file);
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

test.skipIf(!has("soffice"))(
  "LibreOffice runs no cell of a table, and changes none (needs soffice)",
  async () => {
    const values = [...KEPT, ...FORMULAS, ...NUMBERS, new Date(0), -1234567890123456789n];
    const keys = values.map((_, at) => `=${10 + at}`);
    const file = await exported(
      "items.csv",
      keys.map((key, at) => ({ key, value: { "=2+2": values[at] } })),
    );
    const cells = [
      ...KEPT,
      ...FORMULAS.map((text) => `'${text}`),
      ...NUMBERS,
      "1970-01-01T00:00:00.000Z",
      "-1234567890123456789",
    ];

    const quotedAsText = await cellsInSpreadsheet(file, `--infilter=${FILTER},true`);
    const guessed = await cellsInSpreadsheet(file, `--infilter=${FILTER},false`);

    expect(quotedAsText).toEqual(["key", "'=2+2", ...keys.flatMap((key, at) => [`'${key}`, cells[at]])]);
    expect(guessed).toHaveLength(quotedAsText.length);
    expect(guessed).not.toContainEqual({ formula: expect.anything() });
    // The page warns of this: no CSV keeps such a text from a spreadsheet that guesses types.
    expect([guessed[3], guessed[5]]).toEqual([7, 1.1]);
  },
);
