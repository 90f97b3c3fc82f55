/* What the commands and `open` make of a restore that has not ended. */
import { mkdir, mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { openPatiently } from "@holdfast/database/test/stage";
import { ReplicationJobStates, stateFolder } from "@holdfast/replication-jobs";
import type { Result } from "@holdfast/workplace";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { objectReference } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const UNFINISHED = { code: "ERR_HOLDFAST_LOCATION", facts: { problem: "unfinished" } };
let folder = "";

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-half-"));
  await using db = await openPatiently(join(folder, "data"), { encoding: "bytes" });
  const files = await db.objects("files");
  await db.put("logo", objectReference("files", await files.put("logo", "old")));
  await files.put("logo", "new");
  await db.backup(join(folder, "monday.backup"));
});
beforeEach(() => void vi.stubEnv("XDG_STATE_HOME", folder));
afterEach(() => void vi.unstubAllEnvs());
afterAll(() => rm(folder, { recursive: true }));

test.for([
  ["restore", "./monday.backup"],
  ["replicate", "./data"],
] as const)("%s works again after it was killed while it made its file", async ([command, source]) => {
  const file = join(folder, command, "volume.hf");
  await mkdir(join(folder, command));
  await writeFile(file, `This file is not a Holdfast volume yet. It is being made by process ${2 ** 30}\n`);
  await truncate(file, 64 << 20);
  await expect(openPatiently(join(folder, command))).rejects.toMatchObject(UNFINISHED);

  expect(await type(`${command} ${source} ./${command}`)).toMatchObject({ code: 0 });

  await using db = await openPatiently(join(folder, command));
  expect(await db.count()).toBe(1);
});

test("an unfinished restore is not opened, promoted or backed up, and the advice finishes it", async () => {
  expect(await type("replicate ./data ./backup.hf --snapshot --job nightly")).toMatchObject({ code: 0 });
  expect((await type("replicate status nightly")).stdout).toMatch(/^nightly: incomplete/);

  const restore = await type("replicate ./backup.hf ./back/ --initial all");

  expect(restore.code).toBe(1);
  await expect(openPatiently(join(folder, "back"))).rejects.toMatchObject(UNFINISHED);
  for (const line of ["promote ./back", "backup ./back ./torn.backup"])
    expect(await type(line)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/unfinished.*`holdfast replicate /),
    });
  for (const line of [/`holdfast (.*?)`/.exec(restore.stdout)?.[1] ?? "", "promote ./back"])
    expect(await type(line)).toMatchObject({ code: 0 });
});

test.for([
  [2 ** 30, "failed"],
  [process.pid, "unknown"],
] as const)("the status tells a killed run from one that goes on (%#)", async ([pid, health]) => {
  const runner = { host: hostname(), pid };
  await mkdir(stateFolder(), { recursive: true });
  await new ReplicationJobStates(stateFolder()).write({
    job: "cut",
    source: "a",
    target: "b",
    startedMs: 0,
    datasets: [],
    runner,
  });

  expect((await type("replicate status cut")).stdout).toContain(`cut: ${health};`);
});

function type(line: string): Promise<Result> {
  return runHere(line.split(" ").map((word) => (word.startsWith("./") ? join(folder, word) : word)));
}
