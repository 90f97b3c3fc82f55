/* A volume that release 0.2.0-dev left without a free block and without a spare. `fixtures/make-ruined.mjs` says what it holds. */
import { readFile, writeFile } from "node:fs/promises";
import { digestOf, errorOf, unpackFixture, useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { checkVolume, openVolume } from "../../../src/index.ts";
import { itemsAfter } from "../../fixtures/contents.mjs";

// An opening waits until the times of the members in a fixture have expired.
useDefaultTimes();

const place = useWorkplace();

const RID = /\b[0-9a-f]{16}\b/g;

async function ruined(name: string): Promise<string> {
  const packed = new URL("../../fixtures/0.2.0-dev/ruined.hf.br", import.meta.url);
  await unpackFixture(packed, place.path(name));
  return place.path(name);
}

/** It has all that was written, takes a write, and is sound. Resolves with its blocks in quarantine. */
async function expectWhole(url: string): Promise<bigint> {
  const volume = await openVolume(url);
  try {
    const main = (await volume.dataset()).as("text");
    const items = [...itemsAfter(1), ["last", "word"] as const];
    expect(await main.getMany(items.map(([key]) => key))).toEqual(items.map(([, value]) => value));
    await main.put("after", "1");
  } finally {
    await volume.close();
  }
  expect(await pass(["object", "get", url, "files", "note"])).toBe("still here");
  expect((await checkVolume(url)).findings).toEqual([]);
  return BigInt(JSON.parse(await pass(["status", url, "--json"])).quarantinedBlocks);
}

/** Runs a command that must succeed. It may warn: of the upgrade of the format, of the quarantine, or that it reads alone. */
async function pass(words: readonly string[]): Promise<string> {
  const result = await place.run(words);
  expect({ words, ...result }).toMatchObject({ code: 0 });
  return result.stdout;
}

/** The words of the command that an error suggests. */
function suggested(message: string): readonly string[] {
  return (/run "holdfast ([^"]+)"/.exec(message)?.[1] ?? "").split(" ");
}

test("a write is refused with one command, which brings the volume back whole and shows whom it fenced", async () => {
  const url = await ruined("fenced.hf");
  const refused = errorOf(await place.run(["put", url, "key", "value", "--json"]));

  const fenced = await pass(suggested(refused.message));

  expect(refused.code).toBe("ERR_HOLDFAST_NO_SPARE");
  expect(suggested(refused.message)).toEqual(["fence", url, "--absent", "--yes"]);
  expect(fenced).toMatch(/^fenced \d+ members: .* came back\n {2}[0-9a-f]{16} .* host fixture, process \d+/);
  expect(await expectWhole(url)).toBe(0n);
});

test("without room to join, a dry run lists damage, and a backup and an export skip it", async () => {
  const url = await ruined("damaged.hf");
  const bytes = await readFile(url);
  const [key = "", value = ""] =
    [...itemsAfter(1)].findLast(([, text]) => text !== undefined && text.length > 8) ?? [];
  for (let at = bytes.indexOf(value); at >= 0; at = bytes.indexOf(value, at + 1)) bytes[at] = 0;
  await writeFile(url, bytes);

  const results = [
    await place.run(["repair", url, "--dry-run"]),
    await place.run(["backup", url, `${url}.backup`, "--skip-damage"]),
    await place.run(["export", url, `${url}.jsonl`, "--skip-damage"]),
  ];

  expect(results).toMatchObject(
    results.map(() => ({ code: 6, stdout: expect.stringMatching(/^(lost|skipped) +main/m) })),
  );
  expect(await readFile(`${url}.jsonl`, "utf8")).toContain('{"key":"last","value":"word"}');
  expect(await readFile(`${url}.jsonl`, "utf8")).not.toContain(`{"key":${JSON.stringify(key)},`);
});

test("a refused renewal prints the command that brings it back whole", async () => {
  const url = await ruined("renewed.hf");
  const refused = errorOf(await place.run(["renew", url, "--json"]));

  await pass(suggested(refused.message));

  expect(await expectWhole(url)).toBe(0n);
});

test("items and the status are read, with a warning, and no byte changes", async () => {
  const url = await ruined("read.hf");
  const before = await digestOf(url);

  const [read, status] = [await place.run(["get", url, "last"]), await place.run(["status", url, "--json"])];

  expect(read).toMatchObject({ code: 0, stdout: "word", stderr: expect.stringContaining("--absent --yes") });
  expect(JSON.parse(status.stdout)).toMatchObject({ isQuarantineAlarming: true, via: "volume at rest" });
  expect(await digestOf(url)).toBe(before);
});

test("an object is read, and a command that would write one says that there is no spare", async () => {
  const url = await ruined("objects.hf");

  const read = await place.run(["object", "get", url, "files", "note"]);
  const removed = await place.run(["object", "rm", url, "files", "note", "--json"]);

  expect(read).toMatchObject({ code: 0, stdout: "still here" });
  expect(errorOf(removed).code).toBe("ERR_HOLDFAST_NO_SPARE");
});

test("its backup restores all of it", async () => {
  const [url, backup, copy] = [await ruined("saved.hf"), place.path("saved.backup"), place.path("copy.hf")];

  await pass(["backup", url, backup]);
  await pass(["restore", backup, copy]);

  expect(await expectWhole(copy)).toBe(0n);
});

test("it grows, and serves with its quarantine", async () => {
  const url = await ruined("grown.hf");

  await pass(["grow", url, "--size", "48M"]);

  expect(await expectWhole(url)).toBeGreaterThan(0n);
});

test("the dead are listed, and one of them is fenced alone", async () => {
  const url = await ruined("listed.hf");
  const listed = (await pass(["fence", url])).match(RID) ?? [];

  await pass(["fence", url, listed[0] ?? "", "--yes"]);

  const left = (await pass(["fence", url, "--absent", "--list"])).match(RID) ?? [];
  expect([...left].toSorted()).toEqual(listed.slice(1).toSorted());
});

test("many ends are confirmed only with a promise, and only those of the host that is named", async () => {
  const url = await ruined("hosts.hf");
  const before = await digestOf(url);

  const unpromised = await place.run(["fence", url, "--host", "fixture"]);
  const digest = await digestOf(url);
  const other = await place.run(["fence", url, "--host", "elsewhere", "--yes", "--json"]);
  const named = JSON.parse(await pass([...suggested(unpromised.stderr), "--json"]));

  expect([unpromised.code, digest]).toEqual([2, before]);
  expect(JSON.parse(other.stdout).fenced).toEqual([]);
  expect(other.stderr).toContain("no unconfirmed member of the host");
  expect(named.fenced.map(({ rid }: { rid: string }) => rid)).toEqual(
    expect.arrayContaining([...(unpromised.stdout.match(RID) ?? ["none was shown"])]),
  );
});

test.each([
  ["a member and --absent", ["00", "--absent", "--yes"]],
  ["--force with --host", ["--host", "a", "--force", "--yes"]],
  ["a host without a name", ["--host", "", "--yes"]],
  ["--list with --yes", ["--absent", "--list", "--yes"]],
])("%s is a mistake of usage", async (_name, words) => {
  expect((await place.run(["fence", "x.hf", ...words])).code).toBe(2);
});
