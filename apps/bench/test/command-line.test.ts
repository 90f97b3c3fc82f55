import { expect, test } from "vitest";
import {
  parseRequest,
  reportOf,
  type Row,
  runCommandLine,
  SUITE_NAMES,
  tableOf,
  USAGE,
} from "../src/index.ts";

const MACHINE = { node: "v26.1.0", cpu: "2 × a processor", date: "2026-01-02T03:04:05.000Z" };

const ROWS: readonly Row[] = [
  {
    row: "round trip",
    unit: "µs",
    ours: 12.34,
    peers: { bare: 10, slow: 2500 },
    ratio: 0.81,
    ratios: { bare: 0.81, slow: 202.6 },
    goals: { bare: 0.7 },
    runs: 3,
    spread: 1.25,
  },
  { row: "uses", unit: "uses/s", ours: 1_234_567, peers: {}, ratios: {}, goals: {}, runs: 5, spread: 2 },
];

test.each([
  { words: [], complaint: "no suite is named" },
  { words: ["nonsense"], complaint: 'there is no suite "nonsense"' },
  { words: ["level", "queue"], complaint: "one suite at a time, or all" },
  { words: ["large", "--count", "many"], complaint: "--count takes a number of items" },
  { words: ["level", "--count", "100"], complaint: "belong to the suite large" },
  { words: ["level", "--seconds", "3"], complaint: "belong to the suite mixes" },
  { words: ["mixes", "--mix", "96-4"], complaint: "--mix takes one of gets, 99-1" },
  { words: ["mixes", "--age", "old"], complaint: "--age takes young or warm" },
  { words: ["mixes", "--store", "redis"], complaint: "--store takes one of holdfast" },
  { words: ["mixes", "--seconds", "0"], complaint: "--seconds takes a number" },
  { words: ["mixes", "--warm-up", "long"], complaint: "--warm-up takes seconds" },
  { words: ["mixes", "--rounds", "1.5"], complaint: "--rounds takes a number" },
  { words: ["mixes", "--processes", "128"], complaint: "--processes takes a number" },
  { words: ["shop", "--datasets", "6"], complaint: "--datasets takes a multiple of 4" },
  { words: ["shop", "--checkout", "no-such-clone"], complaint: "--checkout takes a clone" },
  { words: ["level", "--datasets", "8"], complaint: "belong to the suite shop" },
  { words: ["level", "--quack"], complaint: "--quack" },
])("$words ends with exit code 2 and the list of suites", async ({ words, complaint }) => {
  const [said, complained]: [string[], string[]] = [[], []];

  const code = await runCommandLine(words, MACHINE, {
    say: (text) => said.push(text),
    complain: (text) => complained.push(text),
  });

  expect(code).toBe(2);
  expect(said).toEqual([]);
  expect(complained.join("")).toContain(complaint);
  expect(complained.join("")).toContain(USAGE);
});

test("a suite may be named, shortened and written to a file", () => {
  expect(parseRequest(["level", "--quick", "--json", "rows.json"])).toEqual({
    suites: ["level"],
    isQuick: true,
    jsonFile: "rows.json",
  });
  expect(parseRequest(["all"])).toEqual({ suites: SUITE_NAMES, isQuick: false, jsonFile: undefined });
});

test("one mix may be run for one store, for a chosen time", () => {
  expect(parseRequest(["mixes", "--mix", "scans", "--store", "lmdb", "--seconds", "0.5"])).toMatchObject({
    mixes: { mixes: ["scans"], stores: ["lmdb"], durationMs: 500 },
  });
});

test("the table is aligned and shows the ratio, and a dash where there is nothing to compare with", () => {
  expect(tableOf(ROWS).split("\n")).toEqual([
    "row         unit    ours    beside  theirs  ratio  goal   runs  spread",
    "round trip  µs      12.3    bare    10.0    0.81×  0.70×  3     1.3×",
    "                            slow    2.50 k  203×   –",
    "uses        uses/s  1.23 M  –       –       –      –      5     2.0×",
  ]);
});

test("the JSON has every row with the machine and the date it was measured on", () => {
  const report: unknown = JSON.parse(reportOf([{ suite: "queue", rows: ROWS }], MACHINE, true));

  expect(report).toEqual({ ...MACHINE, isQuick: true, suites: [{ suite: "queue", rows: ROWS }] });
});

test("the rates of each second follow the table, with their mean", () => {
  const timelines = [{ title: "95/5 (lmdb)", runs: [[500, 2500]], mean: 1500, meanSeconds: 2 }];

  const lines = tableOf(ROWS.map((row) => ({ ...row, timelines }))).split("\n");

  expect(lines.slice(-2)).toEqual(["each second: 95/5 (lmdb); mean over 2 s: 1.50 k", "     500    2500"]);
});
