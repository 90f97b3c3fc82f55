/* Programs under test runners, which fake timers and clocks, and run modules in a realm of their own. */
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHere } from "./stage.ts";

const LEVEL = new URL("level.js", HOLDFAST).href;

/** Needs each kind of timer: two members, a lock that is waited for, an item that ends, and a process that stays alive meanwhile. */
const WORK = `
  const db = await open(folder);
  const other = await (await import(HOLDFAST)).openVolume(folder + "/volume.hf");
  await db.put("ada", 1815, { expiresMs: 50 });
  await (await other.dataset()).put("alan", "1912");
  while (await db.has("ada")) await db.put("turn", true);
  const lock = await other.lock("report");
  const waiting = db.lock("report");
  await lock.release();
  await (await waiting).release();
  await other.close();
  console.log(await db.get("alan"));`;

const NODE_TEST = `(await import("node:test")).mock.timers.enable({ apis: ["setTimeout", "setInterval", "setImmediate", "Date"] });`;

/** What Jest and Sinon do beyond that. They mark their fakes with `clock`. */
const SINON = `
  const never = (name) => Object.assign({ [name]() {} }[name], { clock: {} });
  for (const name of ["setTimeout", "setInterval", "setImmediate", "queueMicrotask"])
    globalThis[name] = process.getBuiltinModule("node:timers")[name] = never(name);
  globalThis.performance = { now: () => 0 };
  globalThis.Date = class extends Date { static now() { return 0; } };`;

/** The errors of Node.js stay those of the process. */
const OTHER_REALM = `globalThis.Error = (await import("node:vm")).runInNewContext("Error");`;

test.each([
  ["node:test switches on after the import", { after: NODE_TEST }],
  ["node:test switches on before the import", { before: NODE_TEST }],
  ["Sinon switches on after the import", { after: SINON }],
  ["Sinon switches on before the import", { before: SINON }],
])("calls resolve, items end and the process exits under fake timers that %s", async (_, fakes) => {
  const { before = "", after = "" }: { before?: string; after?: string } = fakes;

  const program = new Program(await newFolder(), after + WORK, { before });

  expect(await program.line()).toBe("1912");
  expect(await program.exit()).toBe(0);
});

test("a put resolves under the fake timers of Vitest, and moving them ends no item", async () => {
  const db = await openHere(await newFolder());
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());

  await db.put("ada", 1815, { expiresMs: 3_600_000 });
  const timersCount = vi.getTimerCount();
  vi.advanceTimersByTime(7_200_000);

  expect(timersCount).toBe(0);
  expect(await db.get("ada")).toBe(1815);
});

test("a folder is made although the errors of Node.js are of another realm", { tags: "long" }, async () => {
  const level = `
    const { HoldfastLevel } = await import(${JSON.stringify(LEVEL)});
    const level = new HoldfastLevel(folder + "-level");
    await level.put("ada", "1815");
    console.log(await level.get("ada"));`;

  const program = new Program(await newFolder(), WORK + level, { before: OTHER_REALM });

  expect([await program.line(), await program.line()]).toEqual(["1912", "1815"]);
  expect(await program.exit()).toBe(0);
});
