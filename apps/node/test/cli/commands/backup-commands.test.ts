import { once } from "node:events";
import { createReadStream, existsSync } from "node:fs";
import { mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { writeWholeFile } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { beforeAll, expect, test, vi } from "vitest";
import { makeVolume, restoreVolume, verifyBackup } from "../../../src/index.ts";

const place = useWorkplace();
let backup: Buffer;

async function expectRefusal(args: readonly string[], message: string): Promise<void> {
  const { code, stderr } = await place.run(args);
  expect(stderr).toContain(message);
  expect(code).not.toBe(0);
}

beforeAll(async () => {
  await place.succeed(["mkfs", "a.hf", "--size", "16M"]);
  await place.succeed(["put", "a.hf", "ada", "1815"]);
  await place.succeed(["backup", "a.hf", "a.backup"]);
  backup = await readFile(place.path("a.backup"));
  await writeFile(place.path("cut.backup"), backup.subarray(0, -1));
});

test("a restore makes a missing volume, and replaces one only when forced and the backup is whole", async () => {
  await writeFile(place.path("a.gz"), gzipSync(backup));
  expect(JSON.parse(await place.succeed(["restore", "a.gz", "b.hf", "--json"]))).toMatchObject({
    datasetsCount: 1,
  });
  await place.succeed(["put", "b.hf", "alan", "1912"]);

  await expectRefusal(["restore", "a.backup", "b.hf"], "b.hf has items");
  await expectRefusal(["restore", "cut.backup", "b.hf", "--force"], "ends too early");
  await expectRefusal(["restore", "-", "b.hf", "--force"], "a pipe cannot be verified");
  expect(await place.succeed(["scan", "b.hf"])).toBe("ada\t1815\nalan\t1912\n");

  await place.succeed(["restore", "a.backup", "b.hf", "--force"]);
  expect(await place.succeed(["scan", "b.hf"])).toBe("ada\t1815\n");
});

test("a forced restore that cannot fit leaves the volume as it is", async () => {
  await place.volume("large.hf");
  const volume = await openPatientVolume(place.path("large.hf"));
  await (await volume.objects("files")).put("zeros", new Uint8Array(17 << 20));
  await writeFile(place.path("large.backup"), volume.backup());
  await volume.close();

  await expectRefusal(["restore", "large.backup", "a.hf", "--force", "--size", "16M"], "too small");

  expect(await place.succeed(["get", "a.hf", "ada"])).toBe("1815");
});

test("an empty volume takes a restore, and keeps its size", async () => {
  await place.succeed(["mkfs", "c.hf", "--size", "17M"]);
  await place.succeed(["restore", "a.backup", "c.hf"]);

  expect(await place.succeed(["get", "c.hf", "ada"])).toBe("1815");
  expect((await stat(place.path("c.hf"))).size).toBe(17 << 20);
});

test("the backup of a full volume fits the file that its restore makes", { tags: "long" }, async () => {
  await makeVolume(place.path("full.hf"), { sizeBytes: 16n << 20n });
  const volume = await openPatientVolume(place.path("full.hf"));
  try {
    const main = await volume.dataset();
    await expect(async () => {
      for (let key = 1000; ; key += 1) await main.put(String(key), new Uint8Array(60_000));
    }).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

    await restoreVolume(volume.backup(), place.path("roomy.hf"));

    expect((await stat(place.path("roomy.hf"))).size).toBeGreaterThan(16 << 20);
  } finally {
    await volume.close();
  }
});

test("a backup into a pipe warns of the snapshots that stay behind", async () => {
  await place.succeed(["mkfs", "past.hf", "--size", "16M"]);
  {
    await using volume = await openPatientVolume(place.path("past.hf"));
    await (await volume.dataset()).snapshot("monday");
  }

  const child = place.spawn(["backup", "past.hf", "-", "--quiet"]);
  child.stdout?.resume();

  expect((await child.stderr?.toArray())?.join("")).toContain("1 snapshot of past.hf stays behind");
});

test("a cut backup leaves no file", async () => {
  await expectRefusal(["restore", "cut.backup", "d.hf"], "ERR_HOLDFAST_BACKUP_DAMAGED");
  await expectRefusal(["restore", "cut.backup", "--dry-run"], "ERR_HOLDFAST_BACKUP_DAMAGED");

  expect(existsSync(place.path("d.hf"))).toBe(false);
});

test("swapped and repeated arguments destroy nothing", async () => {
  await expectRefusal(["backup", "a.hf", "a.backup"], "it already exists");
  await expectRefusal(["backup", "a.hf", "./a.hf", "--force"], "cannot be both");
  await expectRefusal(["restore", "a.backup", "a.backup", "--force"], "cannot be both");
  await expectRefusal(["restore", "a.hf", "a.backup", "--force"], "this is not a backup");
  await expectRefusal(["restore", "a.backup", "cut.backup"], "holds data");

  expect(await readFile(place.path("a.backup"))).toEqual(backup);
});

test("a forced backup replaces an older backup, but no volume", async () => {
  await place.succeed(["mkfs", "other.hf", "--size", "16M"]);
  await writeFile(place.path("older.backup"), backup);

  await expectRefusal(["backup", "a.hf", "other.hf", "--force"], "it is a volume");
  await place.succeed(["backup", "a.hf", "older.backup", "--force"]);

  expect(await place.succeed(["check", "other.hf"])).toContain("is sound");
});

test("a backup whose reader has left is a failure", async () => {
  const child = place.spawn(["backup", "a.hf", "-"]);
  child.stdout?.destroy();

  expect(await once(child, "exit")).toEqual([1, null]);
});

test("a stream of a missing file is an error of the call", async () => {
  await expect(verifyBackup(createReadStream(place.path("missing")))).rejects.toThrow("ENOENT");
});

test.each(["with", "without"])(
  "a file is replaced only when the new one is whole, %s the program ln",
  async (name) => {
    await mkdir(place.path(name));
    const file = { path: place.path(`${name}/file`), mode: 0o600, replaces: true };
    if (name === "without") vi.stubEnv("PATH", place.path(name));

    await writeWholeFile(file, (write) => write("whole")).finally(() => vi.unstubAllEnvs());
    const failing = writeWholeFile(file, (write) =>
      write("half").then(() => Promise.reject(new Error("ended"))),
    );

    await expect(failing).rejects.toThrow("ended");
    expect(await readdir(place.path(name))).toEqual(["file"]);
    expect(await readFile(file.path, "utf8")).toBe("whole");
    expect((await stat(file.path)).mode & 0o777).toBe(0o600);
  },
);
