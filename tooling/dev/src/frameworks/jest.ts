import type { NewMachine } from "../new-machine.ts";

const TESTS = `
const folder = () => "data/" + crypto.randomUUID();

test("a new folder keeps its items", async () => {
  const path = folder();
  const first = await holdfast.open(path);
  await first.transaction(async (transaction) => transaction.put("ada", { born: 1815 }));
  await first.close();
  const second = await holdfast.open(path);
  expect(await second.get("ada")).toStrictEqual({ born: 1815 });
  await second.close();
});

test("a database in memory takes bytes, and refuses with errors of this realm", async () => {
  const db = await holdfast.open(":memory:", { encoding: "bytes" });
  await db.put("ada", Buffer.from("1815"));
  expect(Buffer.from(await db.get("ada")).toString()).toBe("1815");
  await expect(db.put("ada", 1815)).rejects.toThrow(TypeError);
  await db.close();
});

test("two members see each other's writes under fake timers, and items end", async () => {
  jest.useFakeTimers();
  const path = folder();
  const db = await holdfast.open(path);
  const other = await holdfast.openVolume(path + "/volume.hf");
  await db.put("ada", 1815, { expiresMs: 50 });
  await (await other.dataset()).put("alan", "1912");
  expect(await db.get("alan")).toBe(1912);
  while (await db.has("ada")) await db.put("turn", true);
  await other.close();
  await db.close();
  jest.useRealTimers();
});

test("Level makes its folder under fake timers", async () => {
  jest.useFakeTimers();
  const db = new level.HoldfastLevel(folder());
  await db.open();
  await db.put("ada", "1815");
  expect(await db.get("ada")).toBe("1815");
  await db.close();
  jest.useRealTimers();
});`;

const MODES = [
  {
    file: "require.test.cjs",
    flags: [],
    head: 'const holdfast = require("holdfast"); const level = require("holdfast/level");',
  },
  {
    file: "import.test.mjs",
    flags: ["--experimental-vm-modules"],
    head: 'import { jest } from "@jest/globals"; import * as holdfast from "holdfast"; import * as level from "holdfast/level";',
  },
] as const;

/** Runs tests in both modes of Jest, each also with fake timers from before the import. */
export async function tryJest(machine: NewMachine): Promise<string> {
  let passedCount = 0;
  for (const { file, flags, head } of MODES) {
    machine.write(file, head + TESTS);
    for (const enableGlobally of [false, true]) {
      const config = { testMatch: [`**/${file}`], testTimeout: 120_000, fakeTimers: { enableGlobally } };
      const jest = ["node_modules/jest/bin/jest.js", "--json", "--config", JSON.stringify(config)];
      const result = JSON.parse(await machine.run(process.execPath, ...flags, ...jest)) as {
        readonly numPassedTests: number;
      };
      passedCount += result.numPassedTests;
    }
  }
  return `${passedCount} tests passed`;
}
