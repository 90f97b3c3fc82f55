/*
 * For random tables and JSON lines, an import either fails, or a program reads every cell back. The sources are made from their cells,
 * so the expected records need no parser. `SEED` and `SOURCES` choose other runs.
 */
import { writeFile } from "node:fs/promises";
import { all, openHere } from "@holdfast/database/test/stage";
import { SeededRandom } from "@holdfast/memory-ports";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const SOURCES = Number(process.env["SOURCES"] ?? 60);

const NAMES = [
  "name",
  "name",
  "Name",
  "name_2",
  "",
  "",
  "column3",
  "a.b",
  "__proto__",
  "key",
  "value",
  "é",
  "n",
  "m",
];
const TEXTS = [
  "tea",
  "a,b",
  "a;b",
  'say "x"',
  '"',
  "two\nlines",
  " padded ",
  "007",
  "1.10",
  "é😀",
  "\\",
  "null",
  "",
];
const NUMBERS = ["0", "7", "-3", "2.5", "9007199254740991", "9007199254740993", "1500000000000000001"];
const KEYS = ["1", "2", "3", "4", "5", "6", "a", "b", "c", "d", "e", "007", "1.0"];

useWorkplace();

interface Source {
  readonly text: string;
  /** The key of each record, and its other cells in their order. A number is its digits behind "#". */
  readonly rows: readonly { readonly id: string; readonly cells: readonly string[] }[];
}

function sourcesOf(random: SeededRandom): { table(): Source; lines(): Source } {
  const below = (bound: number): number => Number(random.u64() % BigInt(bound));
  const pick = (choices: readonly string[]): string => choices[below(choices.length)] ?? "";
  const some = <T>(most: number, make: () => T): T[] => Array.from({ length: 1 + below(most) }, make);
  return {
    table() {
      const [names, separator, end] = [
        some(4, () => pick(NAMES)),
        pick([",", ";", "\t"]),
        pick(["\n", "\r\n"]),
      ];
      const rows = some(4, () => ({ id: pick(KEYS), cells: names.map(() => pick(TEXTS)) }));
      const written = (cell: string): string =>
        /["\n,;]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
      const lines = [["id", ...names], ...rows.map(({ id, cells }) => [id, ...cells])];
      return { text: lines.map((cells) => cells.map(written).join(separator) + end).join(""), rows };
    },
    lines() {
      const valueOf = (depth: number): { json: string; cells: string[] } => {
        const [kind, text, number] = [below(depth > 1 ? 3 : 5), pick(TEXTS), pick(NUMBERS)];
        if (kind < 2) return { json: JSON.stringify(text), cells: [text] };
        if (kind === 2) return { json: number, cells: [`#${number}`] };
        const parts = some(2, () => valueOf(depth + 1));
        const inner = parts.map(({ json }) => (kind === 3 ? json : `"${pick(NAMES)}":${json}`)).join();
        return { json: kind === 3 ? `[${inner}]` : `{${inner}}`, cells: parts.flatMap(({ cells }) => cells) };
      };
      const rows = some(3, () => {
        const [id, parts] = [pick(KEYS), some(2, () => valueOf(0))];
        const fields = parts.map(({ json }) => `"${pick(NAMES)}":${json}`);
        return { id, json: `{"id":"${id}",${fields.join()}}\n`, cells: parts.flatMap(({ cells }) => cells) };
      });
      return { text: rows.map(({ json }) => json).join(""), rows };
    },
  };
}

function cellsIn(value: unknown): string[] {
  if (typeof value === "object" && value !== null) return Object.values(value).flatMap(cellsIn);
  return [typeof value === "string" ? value : `#${String(value)}`];
}

/** An empty cell under no heading is left out. */
const filled = (cells: readonly string[]): string[] => cells.filter((cell) => cell !== "");

test.each([
  ["table", "dataset"],
  ["table", "collection"],
  ["lines", "dataset"],
  ["lines", "collection"],
] as const)(
  `random sources (%s) are refused by a %s, or read back (SEED=${SEED})`,
  { tags: "long" },
  async (form, kind) => {
    const [sources, folder] = [sourcesOf(new SeededRandom(SEED)), await newFolder()];
    const db = await openHere(folder);
    const items = kind === "dataset" ? await db.dataset("things") : await db.collection("things");
    const promised: { key: string; cells: string[] }[] = [];
    const codes: unknown[] = [];

    for (let round = 0; round < SOURCES; round += 1) {
      // Two sources share each prefix, so their keys meet.
      const [{ text, rows }, prefix] = [sources[form](), `${Math.floor(round / 2)}/`];
      await writeFile(`${folder}.source`, text);
      const words = [`${folder}.source`, `--${kind}`, "things", "--key", "id", "--prefix", prefix];
      const dry = await runHere(["import", folder, ...words, "--batch", "2", "--dry-run"]);
      const { code } = await runHere(["import", folder, ...words, "--batch", "2"]);
      codes.push(code);
      expect({ text, code }).toEqual({ text, code: dry.code });
      if (code === 0)
        promised.push(...rows.map(({ id, cells }) => ({ key: prefix + id, cells: filled([id, ...cells]) })));
    }

    const stored = new Map(
      (await all<{ key: string; value: unknown }>(items.scan())).map(({ key, value }) => [
        key,
        filled(cellsIn(value)),
      ]),
    );
    expect(promised.map(({ key }) => ({ key, cells: stored.get(key) }))).toEqual(promised);
    expect(new Set(codes)).toEqual(new Set([0, 2]));
    expect(codes.filter((code) => code === 0).length).toBeGreaterThan(SOURCES / 5);
  },
);
