/* A database that was opened by its path meets an eviction, or a disk that fails. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { expect, test } from "vitest";
import { closing, newFolder, patientLevel, puts } from "./rig.ts";

test("an iterator goes on in its moment after an eviction", async () => {
  const folder = await newFolder();
  const maker = patientLevel(folder);
  await maker.open();
  await maker.close();
  const server = closing(await openPatientVolume(join(folder, "volume.hf")));
  const db = closing(patientLevel(folder, { volume: { listen: false, name: "evictable" } }));
  const before = puts(3000, "old");
  await db.batch(before);
  const iterator = db.iterator();
  const first = await iterator.next();

  const { rid = 0n } = (await server.status()).members.find(({ name }) => name === "evictable") ?? {};
  await server.fence(rid, { force: true, operator: "test" });
  await (await server.dataset()).batch(puts(3000, "new").map(({ key, value }) => ({ key, value })));
  expect(await db.get("k002999")).toBe("new");

  expect([first, ...(await iterator.all())]).toEqual(before.map(({ key, value }) => [key, value]));
});

test.skipIf(process.platform !== "linux")(
  "a write that the disk refuses has the error of the journal, and the database goes on",
  { tags: "long" },
  async () => {
    const program = `
    import { execFileSync } from "node:child_process";
    const { HoldfastLevel } = await import(${JSON.stringify(new URL("../dist/index.js", import.meta.url).href)});
    const limitFiles = (size) => execFileSync("prlimit", ["--pid=" + process.pid, "--fsize=" + size + ":"]);
    process.on("SIGXFSZ", () => {});
    const db = new HoldfastLevel(process.argv[1], { sizeBytes: 2 ** 24 });
    await db.put("a", "1");
    limitFiles(1);
    await db.put("b", "2").catch((error) => console.log(error.code));
    limitFiles("unlimited");
    await db.put("c", "3");
    console.log(await db.get("c"));`;

    const { stdout } = await promisify(execFile)(process.execPath, [
      "--input-type=module",
      "-e",
      program,
      await newFolder(),
    ]);

    expect(stdout).toBe("ERR_HOLDFAST_JOURNAL_WRITE\n3\n");
  },
);
