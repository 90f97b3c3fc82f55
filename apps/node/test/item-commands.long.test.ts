import { readFile } from "node:fs/promises";
import { type Hosting, hostingOf } from "@holdfast/remote";
import type { AdminServers } from "@holdfast/volume-node";
import { serveCommands } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, type Result, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { itemText, valueOnTerminal } from "../src/cli/output/item-text.ts";
import { JSON_READER, packed } from "../src/cli/output/structured-text.ts";
import type { Dataset, Volume } from "../src/index.ts";
import { runHere } from "./run-here.ts";

const place = useWorkplace();
let url = "";
let volume: Volume;
let items: Dataset;
let admin: AdminServers;

const run = (command: string, ...words: readonly string[]): Promise<Result> =>
  runHere([command, url, ...words]);
const out = async (command: string, ...words: readonly string[]): Promise<string> => {
  const result = await run(command, ...words);
  expect(result).toMatchObject({ code: 0, stderr: "" });
  return result.stdout;
};

async function serve(hosting: Hosting = hostingOf(volume)): Promise<void> {
  admin = await serveCommands(url, hosting);
}

beforeAll(async () => {
  vi.stubEnv("XDG_RUNTIME_DIR", place.directory);
  url = await place.volume("volume.hf");
  volume = await openPatientVolume(url);
  items = await volume.dataset();
  await serve();
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await admin.close();
  await volume.close();
});

test("the session of the manual runs as it stands", async () => {
  const page = await readFile(new URL("../../../docs/programs/scripts.md", import.meta.url), "utf8");
  const steps = [...page.matchAll(/^\$ holdfast (?!mkfs)(\w+) volume.hf (.*)\n((?:[^$`].*\n)*)/gm)];

  expect(steps.length).toBeGreaterThan(8);
  for (const [line, command = "", words = "", printed] of steps) {
    const { stdout, stderr } = await run(command, ...words.split(" "));
    expect({ line, printed: stdout + stderr }).toEqual({ line, printed });
  }
});

test("a condition that does not hold changes nothing and ends with 7; an empty value is not an absent one", async () => {
  expect(await run("put", "c", "1", "--if-equals", "")).toMatchObject({ code: 7 });
  await out("put", "c", "", "--if-absent");
  expect(await run("put", "c", "2", "--if-absent")).toMatchObject({ code: 7 });
  await out("put", "c", "3", "--if-equals", "");
  expect(await run("del", "c", "--if-equals", "2")).toMatchObject({ code: 7 });

  expect(await out("get", "c")).toBe("3");
});

test("--expires gives an item its lifetime, and a counter keeps its first one", async () => {
  await out("put", "session", "x", "--expires", "1h");
  await out("incr", "rate", "--expires", "10m");
  await out("incr", "rate", "--expires", "1d");

  expect(Number(await out("ttl", "session"))).toBeCloseTo(3600, -2);
  expect(JSON.parse(await out("ttl", "rate", "--json")).expiresMs).toBeCloseTo(600_000, -5);
  expect(await run("ttl", "nobody")).toMatchObject({ code: 3 });
  expect(errorOf(await run("incr", "session", "--json")).code).toBe("ERR_HOLDFAST_NOT_A_COUNTER");
});

test("an increment whose answer is lost counts once, and does not ask for another try", async () => {
  const vanishing: Hosting = async (work) => {
    const reply = await work(volume);
    // The command asks for the kind of its dataset first.
    if ((await items.get("once")) === undefined) return reply;
    const former = admin;
    await serve();
    await former.close();
    return reply;
  };
  await admin.close();
  await serve(vanishing);

  const result = await run("incr", "once", "--json");

  expect([result.code, errorOf(result).code]).toEqual([1, "ERR_HOLDFAST_OUTCOME_UNKNOWN"]);
  expect(await out("get", "once")).toBe("1");
});

test("count and del cover a range of several stretches, and nothing beside it", async () => {
  for (let part = 0; part < 17; part += 1)
    await items.batch(Array.from({ length: 1000 }, (_, index) => ({ key: `m/${part}/${index}`, value: "" })));
  await items.batch(["m", "m0"].map((key) => ({ key, value: "stays" })));
  await items.snapshot("full");

  expect(await out("del", "--prefix", "m/", "--json", "--quiet")).toBe(
    '{"deleted":17000,"dataset":"main"}\n',
  );
  expect(await out("count", "--from", "m", "--to", "m0", "--quiet")).toBe("2\n");
  expect(await out("count", "--prefix", "m/", "--at", "full", "--quiet")).toBe("17000\n");
});

test.each([1, 40])("del --json counts neither a repeated key nor %d that were not there", async (count) => {
  await items.put("there", "");
  const absent = Array.from({ length: count }, (_, index) => `absent-${index}`);

  expect(JSON.parse(await out("del", ...absent, "there", "there", "--json")).deleted).toBe(1);
  expect(await items.get("there")).toBeUndefined();
});

test("get of several keys prints those that exist, and ends with 3 for the others", async () => {
  await items.batch(["g1", "g2"].map((key) => ({ key, value: "v" })));

  expect(await run("get", "g2", "g3", "g1", "g4")).toMatchObject({
    code: 3,
    stdout: "g2\tv\ng1\tv\n",
    stderr: expect.stringContaining('no key "g3" in dataset "main"; 2 of 4 keys are missing'),
  });
});

test("scan and diff do not print binary keys and values as unmarked base64", async () => {
  await items.snapshot("before");
  await items.batch([
    { key: "b1", value: Uint8Array.of(255) },
    { key: "b2", value: "base64:" },
    { key: Uint8Array.of(98, 255), value: "text" },
  ]);
  await items.snapshot("after");

  expect(await out("scan", "--prefix", "b")).toBe(
    "b1\tbase64:/w==\nb2\tbase64:YmFzZTY0Og==\nbase64:Yv8=\ttext\n",
  );
  expect(await out("diff", "main@before", "after", "--keys-only")).toBe("+\tb1\n+\tb2\n+\tbase64:Yv8=\n");
});

test("a terminal shows the types of a value, and a pipe gets its JSON", () => {
  const item = { key: Buffer.from("k"), value: packed([1n]) };

  expect([true, false].map((isTerminal) => itemText(item, "utf8", JSON_READER, isTerminal))).toEqual([
    "k\t[ 1n ]",
    'k\t["1"]',
  ]);
});

test("a terminal does not obey what an item holds", () => {
  const value = Buffer.from("a\tb\n\u001B[2J");

  expect(itemText({ key: Buffer.from("k"), value }, "utf8", JSON_READER, true)).toBe(
    "k\ta\\u{9}b\\u{a}\\u{1b}[2J",
  );
  expect(valueOnTerminal(value, JSON_READER)).toBe("a\tb\n\\u{1b}[2J\n");
});

test("too long a value is not reported with a wrong size", async () => {
  const { stderr } = await place.shell(`
    head -c 20000000 /dev/zero | holdfast put volume.hf k -
    holdfast put volume.hf k - < /dev/zero`);

  expect(stderr).toMatch(/this one has 20000000 .*\n.*this one has more than 67108864/);
});
