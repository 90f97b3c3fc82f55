/* The command, git and root beside the folder of a program. */
import { execFileSync } from "node:child_process";
import { chownSync, existsSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { all, openHere, openPatiently } from "@holdfast/database/test/stage";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { OpenOptions } from "../../src/index.ts";
import { runHere } from "../run-here.ts";

const MIB = 2 ** 20;
const NOBODY = 65_534;

async function usedFolder(options?: OpenOptions): Promise<string> {
  const folder = await newFolder();
  const db = await openPatiently(folder, options);
  await db.put("ada", "1815");
  await db.close();
  return folder;
}

test.each([
  [["greeting", "hello"], /not JSON.*--string.*--raw/],
  [["greeting", "hello", "--if-absent"], /not JSON/],
  [["ff", "1", "--key-encoding", "hex"], /key is not valid UTF-8/],
])("put %j does not break the scans of a program", async (words, refusal) => {
  const folder = await usedFolder();

  const { code, stderr } = await runHere(["put", folder, ...words]);

  expect([code, stderr]).toEqual([2, expect.stringMatching(refusal)]);
  expect(await all((await openHere(folder)).scan())).toHaveLength(1);
});

test("put stores JSON, a string with --string, and anything with --raw", async () => {
  const folder = await usedFolder({ encoding: "structured" });

  for (const words of [
    ["a", '{"b":1}'],
    ["b", "one", "--string"],
    ["b", "two", "--string", "--if-equals", "one"],
    ["c", "raw", "--raw"],
  ])
    expect((await runHere(["put", folder, ...words])).code).toBe(0);

  expect(await (await openHere(folder)).getMany(["a", "b"])).toEqual([{ b: 1 }, "two"]);
  expect((await runHere(["get", folder, "c"])).stdout).toBe("raw");
  expect((await runHere(["incr", folder, "ff", "--key-encoding", "hex"])).code).toBe(2);
});

test.each([[[]], [["--collection", "tokens"]]])(
  "--if-equals matches a value with types as get shows it: %j",
  async (where) => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const items = where.length === 0 ? db : await db.collection("tokens");
    await items.put("a", { at: new Date(0), by: "ada" });
    await items.put("b", { id: 2n ** 60n });
    const codeOf = async (key: string, expected: string): Promise<unknown> =>
      (await runHere(["put", folder, key, '{"n":1}', "--drop-types", "--if-equals", expected, ...where]))
        .code;

    expect(await codeOf("a", '{"by":"ada","at":"1971-01-01T00:00:00.000Z"}')).toBe(7);
    expect(await codeOf("a", '{"by":"ada","at":"1970-01-01T00:00:00.000Z"}')).toBe(0);
    expect(await codeOf("b", (await runHere(["get", folder, "b", ...where])).stdout.trim())).toBe(0);

    expect(await items.getMany(["a", "b"])).toEqual([{ n: 1 }, { n: 1 }]);
  },
);

test("put takes any text where programs read text, or have only taken locks", async () => {
  const [text, locks] = [await usedFolder({ encoding: "text" }), await newFolder()];
  const db = await openPatiently(locks);
  await db.lock("backup");
  await db.close();

  for (const folder of [text, locks])
    expect((await runHere(["put", folder, "greeting", "hello"])).code).toBe(0);
});

test("a program that only watches is protected too", async () => {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  await db.watch().ready;
  await db.close();

  expect((await runHere(["put", folder, "greeting", "hello"])).code).toBe(2);
});

test("import names the record that a program could not read, and --string stores it", async () => {
  const folder = await usedFolder();
  const source = join(dirname(folder), "people.csv");
  writeFileSync(source, "id,name\n1,Grace\n");
  const words = ["import", folder, source, "--key", "id", "--value", "name"];

  for (const more of [[], ["--dry-run"]])
    expect((await runHere([...words, ...more])).stderr).toMatch(/line 2: the value is not JSON/);
  expect((await runHere([...words, "--string"])).code).toBe(0);
  expect(await (await openHere(folder)).get("1")).toBe("Grace");
});

test("the help begins with a folder, and groups the commands by task", async () => {
  const { stdout } = await runHere(["--help"]);

  expect(stdout.indexOf("./data")).toBeLessThan(stdout.indexOf("mkfs"));
  expect(stdout).toMatch(/Look at a database:\n {2}status .*Keep it safe and small:\n {2}backup /s);
  expect(stdout).not.toContain("Commands:");
});

test("git stages nothing of a new or a restored folder, and still stages a user's file there", async () => {
  const folder = await usedFolder({ maxSizeBytes: 64 * MIB });
  const project = dirname(folder);
  const git = (...words: string[]): string =>
    execFileSync("git", ["-C", project, ...words], { encoding: "utf8" });
  await runHere(["backup", folder, join(project, "backup")]);
  await runHere(["restore", join(project, "backup"), join(project, "restored/")]);
  await openHere(folder);
  writeFileSync(join(folder, "notes.txt"), "");

  git("init", "--quiet");
  git("add", "--all");

  expect(git("ls-files")).toBe("backup\ndata/notes.txt\n");
});

test("a folder with other files gets no .gitignore", async () => {
  const folder = await newFolder();
  mkdirSync(folder);
  writeFileSync(join(folder, "app.js"), "");

  await openHere(folder);

  expect(existsSync(join(folder, ".gitignore"))).toBe(false);
});

test("a database that is restored into a name without a slash grows", { tags: "long" }, async () => {
  const folder = await usedFolder();
  const [backup, restored] = [join(dirname(folder), "backup"), join(dirname(folder), "restored")];
  await runHere(["backup", folder, backup]);
  const { stderr } = await runHere(["restore", backup, restored]);
  const formerBytes = statSync(restored).size;

  await (await openHere(restored)).put("long", "x".repeat(3 * MIB));

  expect(statSync(restored).size).toBeGreaterThan(formerBytes);
  expect(stderr).toContain('works and grows; to get a folder, end its name with "/"');
});

test.skipIf(process.getuid?.() !== 0)(
  "what root makes in a user's folder belongs to that user, except a copy of root's data",
  { tags: "long" },
  async () => {
    const roots = await usedFolder();
    const home = dirname(await newFolder());
    chownSync(home, NOBODY, NOBODY);
    const at = (name: string): string => join(home, name);

    await runHere(["backup", roots, at("of-root")]);
    for (const target of ["file", "deep/folder/"]) await runHere(["restore", at("of-root"), at(target)]);
    await (await openPatiently(at("made"), { maxSizeBytes: 64 * MIB })).close();
    await runHere(["backup", at("made"), at("backup")]);

    const given = [
      "file",
      "deep",
      "deep/folder",
      "deep/folder/volume.hf",
      "deep/folder/.gitignore",
      "made",
      "made/volume.hf",
      "made/volume.hf.max-size",
      "backup",
    ];
    expect(given.filter((name) => statSync(at(name)).uid !== NOBODY)).toEqual([]);
    expect(statSync(at("of-root")).uid).toBe(0);
  },
);

test("a scan of an empty dataset names the datasets that have items, and a queue's list shows its schedules", async () => {
  const folder = await usedFolder();
  const db = await openHere(folder);
  await (await db.dataset("tickets")).put("1", "printer");
  await (await db.queue("reports")).schedule("nightly", { cron: "0 3 * * *", timeZone: "UTC", data: {} });
  for (const { key } of await db.page({ limit: 1000 })) await db.delete(key);

  const scan = await runHere(["scan", folder]);
  const list = await runHere(["queue", "list", folder, "reports"]);

  expect(scan).toMatchObject({ stdout: "", stderr: expect.stringContaining("add --dataset tickets") });
  expect(list.stdout).toMatch(/^nightly +0 3 \* \* \* \(UTC\) +\d{4}-/m);
});
