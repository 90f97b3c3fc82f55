/* `holdfast repair` and `--skip-damage` on real files. Kinds of damage are tested in @holdfast/member. */
import { open, readFile } from "node:fs/promises";
import { MIB } from "@holdfast/environment/internal";
import { prometheusText } from "@holdfast/http";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const place = useWorkplace();

/** Such a value has a data block of its own. */
const LONG = 40_000;

/** Of the keys "a", "b" and "c", the newest value of "b" is damaged; so is one of two objects. */
async function damagedVolume(name: string): Promise<string> {
  const url = await place.volume(name, BigInt(32 * MIB));
  for (const value of ["older", "<rot>".padEnd(LONG)]) {
    await using volume = await openPatientVolume(url);
    await (
      await volume.dataset()
    ).batch([
      { key: "a", value: "1" },
      { key: "b", value },
      { key: "c", value: "3" },
    ]);
    const files = await volume.objects("files");
    await files.put("bad.tar", value);
    await files.put("good.tar", "sound");
  }
  const [bytes, file] = [await readFile(url), await open(url, "r+")];
  for (let at = bytes.indexOf("<rot>"); at >= 0; at = bytes.indexOf("<rot>", at + 1))
    await file.write("!", at);
  await file.close();
  return url;
}

test("a dry run lists the loss and changes nothing; the repair gives up exactly that", async () => {
  const url = await damagedVolume("repaired.hf");

  const dry = await place.run(["repair", url, "--dry-run"]);
  const [before, repair] = [await place.run(["get", url, "b"]), await place.run(["repair", url, "--json"])];

  expect([dry.code, before.code, repair.code]).toEqual([6, 1, 0]);
  expect(dry.stdout).toContain('lost      main: key "b"\nlost      object "bad.tar" in store files');
  expect(before.stderr).toContain('concerns the key "b"');
  expect(JSON.parse(repair.stdout)).toMatchObject({
    isSound: true,
    items: [{ dataset: "main", keys: ["b"], unknownCount: 0 }],
    objects: [{ store: "files", name: "bad.tar" }],
    remaining: [],
  });
  expect((await place.run(["get", url, "b"])).code).toBe(3);
  expect(await place.succeed(["check", url])).toContain("is sound");
  expect(await place.succeed(["repair", url])).toContain("has nothing to repair");
});

test("the help gives the exit code of a read that meets damage, and the error names a command that lists the keys", async () => {
  const url = await damagedVolume("help.hf");

  const { code, stderr } = await place.run(["count", url]);

  expect(await place.succeed(["--help"])).toContain(`other commands fail at damage with ${code}`);
  expect(stderr).toContain('"holdfast repair --dry-run" lists what is lost');
});

test("the changes since a snapshot have the deletion of a key that a repair gave up (V21)", async () => {
  await using volume = await openPatientVolume(await damagedVolume("replicated.hf"));
  const items = await volume.dataset();
  await items.snapshot("sent");

  const report = await volume.repair();

  await items.snapshot("next");
  const changes = [];
  for await (const { key, value } of items.changes({ from: "sent", to: "next" }))
    changes.push([Buffer.from(key).toString(), value]);
  expect(report.items).toMatchObject([{ isLive: true, snapshots: ["sent"] }]);
  expect(changes).toEqual([["b", undefined]]);
});

test("damage that a check of a member finds shows in the status, the warnings and the metrics", async () => {
  const url = await damagedVolume("told.hf");
  await using volume = await openPatientVolume(url);

  await volume.check();

  const overview = await volume.overview();
  expect(overview.warnings).toContainEqual(expect.stringContaining("Items are lost in main"));
  expect(JSON.stringify(overview)).not.toContain('key \\"b');
  expect(prometheusText(overview.fsid, overview)).toMatch(/^holdfast_damaged_items\S* 1$/m);
  expect(await place.succeed(["status", url])).toContain('Lost in main: the key "b"');
});

test("a backup fails at damage; told to skip it, it names what it lacks and exits with 6", async () => {
  const url = await damagedVolume("saved.hf");
  const [file, restored] = [`${url}.backup`, `${url}.restored`];

  const [plain, skipping] = [
    await place.run(["backup", url, file]),
    await place.run(["backup", url, file, "--skip-damage"]),
  ];

  expect([plain.code, skipping.code]).toEqual([1, 6]);
  expect(skipping.stdout).toContain('skipped   object "bad.tar" in store files\nskipped   main: key "b"\n');
  await place.succeed(["restore", file, restored]);
  await using volume = await openPatientVolume(restored);
  expect(await (await volume.dataset()).as("text").getMany(["a", "b", "c"])).toEqual(["1", undefined, "3"]);
  expect((await (await volume.objects("files")).stat("good.tar"))?.size).toBe(5);
});

test("an export that skips damage has the other keys and no older value, and says so beside its output", async () => {
  const url = await damagedVolume("exported.hf");

  const { code, stdout, stderr } = await place.run(["export", url, "-", "--skip-damage"]);

  expect(code).toBe(6);
  expect(stdout).toBe('{"key":"a","value":"1"}\n{"key":"c","value":"3"}\n');
  expect(stderr).toContain('main: key "b"');
  await place.succeed(["repair", url]);
  expect((await place.run(["export", url, "-", "--skip-damage"])).code).toBe(0);
});
