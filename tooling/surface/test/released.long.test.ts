/*
 * What a release gave to its users is there today: names, parameters, members, types, commands, options, exit codes, error codes, fields of JSON.
 */
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, inject, test } from "vitest";
import { isReachable, promisesIn } from "../src/compare.ts";
import { brokenPromises, brokenTypes, recordSurface } from "../src/index.ts";
import { STABLE_RECORD, stableEntries } from "../src/published.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** Path of the bundled command. */
    readonly command: string;
  }
}

const RELEASED = new URL("../released/", import.meta.url);
const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const releases = readdirSync(RELEASED).filter((file) => file.endsWith(".txt"));
const declarations = readdirSync(RELEASED).filter((file) => file.endsWith(".d.ts"));
let today: readonly string[] = [];

beforeAll(async () => {
  today = await recordSurface(ROOT, inject("command"));
}, 900_000);

test("there is a release to keep promises of", () => {
  expect(releases.length).toBeGreaterThan(0);
  expect(declarations.length).toBeGreaterThan(0);
});

test.each(releases)("programs and scripts written for %s find everything that they use", (file) => {
  const released = promisesIn(new URL(file, RELEASED));

  expect(released.length).toBeGreaterThan(1000);
  expect(brokenPromises(released, today).filter(isReachable)).toEqual([]);
});

test.each(declarations)("programs written for %s find the types that they use", (file) => {
  expect(brokenTypes(fileURLToPath(new URL(file, RELEASED)), ROOT).filter(isReachable)).toEqual([]);
});

test("packages that depend on a range find the types of the entries /stable", () => {
  expect(brokenTypes(STABLE_RECORD, ROOT, stableEntries(ROOT))).toEqual([]);
});

describe("a comparison", () => {
  const released = [
    "x open: function (url, options?)",
    "x OpenOptions: type",
    "x OpenOptions.name: optional",
    "x OpenOptions.size: required",
    "holdfast put --json: flag",
    "$ get volume.hf nobody: exit code 3",
  ];

  test("lets additions pass, and what has become optional", () => {
    const today = [
      ...released.slice(2, 3),
      "x open: function (url?, options?, signal?)",
      "x OpenOptions: type",
      "x OpenOptions.size: optional",
      "x OpenOptions.label: optional",
      "x close: function ()",
      ...released.slice(4),
    ];

    expect(brokenPromises(released, today)).toEqual([]);
  });

  test.each([
    ["x open: function (url, options?)", undefined, "is missing"],
    [
      "x open: function (url, options?)",
      "x open: function (url, options)",
      "has become function (url, options)",
    ],
    ["x open: function (url, options?)", "x open: function (url)", "has become function (url)"],
    ["x OpenOptions.name: optional", "x OpenOptions.name: required", "has become required"],
    [
      "holdfast put --json: flag",
      "holdfast put --json: option with a value",
      "has become option with a value",
    ],
    ["$ get volume.hf nobody: exit code 3", "$ get volume.hf nobody: exit code 1", "has become exit code 1"],
  ])("finds that %s became %s", (before, now, finding) => {
    const today = released.flatMap((line) => (line === before ? (now ?? []) : line));

    expect(brokenPromises(released, today)).toEqual([`${before} ${finding}`]);
  });

  test("finds an option that must be given since", () => {
    expect(brokenPromises(released, [...released, "x OpenOptions.key: required"])).toEqual([
      "x OpenOptions.key: is new and required",
    ]);
  });
});
