/* The commands on a volume whose killed member has a damaged journal. Kinds of damage are tested in @holdfast/item-store. */
import { spawnSync } from "node:child_process";
import { open, readFile } from "node:fs/promises";
import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { digestOf, errorOf, HOLDFAST, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openPatientVolume } from "../patient-volume.ts";

const place = useWorkplace();

const KEYS = ["a", "b", "c"];

/** A member has replaced "old" by `<new KEY>` in one entry for each key, and is gone. The entry of one key is damaged. */
async function damagedVolume(name: string, key: string, harm: "flipped" | "wiped"): Promise<string> {
  const url = await place.volume(name, BigInt(32 * MIB));
  {
    await using volume = await openPatientVolume(url);
    await (await volume.dataset()).batch(KEYS.map((each) => ({ key: each, value: "old" })));
  }
  const script = `
    import { openVolume } from ${JSON.stringify(HOLDFAST)};
    const items = await (await openVolume(process.argv[1])).dataset();
    for (const key of ${JSON.stringify(KEYS)}) await items.put(key, "<new " + key + ">");
    process.kill(process.pid, "SIGKILL");`;
  spawnSync(process.execPath, ["--input-type=module", "-e", script, url]);
  const at = (await readFile(url)).indexOf(`<new ${key}>`);
  await using file = await open(url, "r+");
  if (harm === "flipped") await file.write("!", at);
  else await file.write(new Uint8Array(BLOCK_BYTES), 0, BLOCK_BYTES, at - (at % BLOCK_BYTES));
  return url;
}

async function valuesIn(url: string): Promise<readonly (string | undefined)[]> {
  await using volume = await openPatientVolume(url);
  return await (await volume.dataset()).as("text").getMany(KEYS);
}

test("a damaged journal names the command that brings the volume back, and failing again changes no byte", async () => {
  const url = await damagedVolume("stuck.hf", "b", "flipped");
  const first = await place.run(["get", url, "a"]);
  const before = await digestOf(url);

  const again = await place.run(["put", url, "a", "1", "--json"]);
  const dry = await place.run(["repair", url, "--dry-run"]);
  const after = await digestOf(url);
  const repair = await place.run((/run "holdfast ([^"]+)"/.exec(first.stderr)?.[1] ?? "").split(" "));

  expect(errorOf(again).code).toBe("ERR_HOLDFAST_JOURNAL_DAMAGED");
  expect([first.code, again.code, dry.code, repair.code]).toEqual([1, 1, 6, 0]);
  expect(after).toBe(before);
  for (const { stdout } of [dry, repair])
    expect(stdout).toMatch(/has lost 1 write; .*\nlost {6}main: key "b"\nresult/);
  expect(await valuesIn(url)).toEqual(["<new a>", undefined, "<new c>"]);
  expect(await place.succeed(["check", url])).toContain("is sound");
  expect(JSON.parse(await place.succeed(["status", url, "--json"]))).toMatchObject({ members: [] });
});

test("a repair that cannot know the lost keys says where older values may show", async () => {
  const url = await damagedVolume("wiped.hf", "b", "wiped");

  const { code, stdout } = await place.run(["repair", url, "--json"]);

  expect(code).toBe(0);
  expect(JSON.parse(stdout).journals).toMatchObject([{ entryCount: 1, items: [], uncertain: ["main"] }]);
  expect(await valuesIn(url)).toEqual(["<new a>", "old", "<new c>"]);
});

test("a backup and an export skip a damaged journal when told to, and change no byte", async () => {
  const url = await damagedVolume("saved.hf", "b", "flipped");
  const before = await digestOf(url);

  const backup = await place.run(["backup", url, `${url}.backup`, "--skip-damage"]);
  const exported = await place.run(["export", url, "-", "--skip-damage"]);

  expect([backup.code, exported.code]).toEqual([6, 6]);
  for (const list of [backup.stdout, exported.stderr]) expect(list).toContain('skipped   main: key "b"');
  expect(exported.stdout).toBe('{"key":"a","value":"<new a>"}\n{"key":"c","value":"<new c>"}\n');
  expect(await digestOf(url)).toBe(before);
  await place.succeed(["restore", `${url}.backup`, `${url}.restored`]);
  expect(await valuesIn(`${url}.restored`)).toEqual(["<new a>", undefined, "<new c>"]);
});

test("fence works before the repair, which may need its space, and names the repair", async () => {
  const url = await damagedVolume("fenced.hf", "b", "flipped");
  await place.run(["get", url, "a"]);

  const { code, stderr } = await place.run(["fence", url, "--absent", "--yes"]);

  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(`holdfast repair ${url}`) });
  expect((await place.run(["repair", url])).stdout).toContain('lost      main: key "b"');
});

test("a damaged last entry does not bring an older value back in silence", async () => {
  const url = await damagedVolume("last.hf", "c", "flipped");

  const { stdout, stderr } = await place.run(["get", url, "c"]);

  expect(stdout).toContain("old");
  expect(stderr).toContain('older values are back. It had the key "c"');
});
