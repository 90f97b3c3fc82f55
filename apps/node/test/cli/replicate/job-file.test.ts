import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readJobFile } from "@holdfast/replication-jobs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runHere } from "../../run-here.ts";

let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-jobs-"));
});
afterAll(() => rm(folder, { recursive: true }));

const GOOD = `# Backups of this host
defaults:
  every: 10m
  keep: [last:30, "grid:24x1h | 30x1d"]
jobs:
  home:
    source: zfs:tank/home
    target: ssh://backup/zfs:pool/home
    snapshot: true
    filter: { "tank/home<": true, "tank/home/tmp<": false }
  bücher:
    source: btrfs:/srv/bücher
    target: btrfs:/mnt/bücher
`.replace("  bücher:", "  books:\n    every: 1d\n    snapshots: ^auto");

async function written(text: string | Uint8Array): Promise<string> {
  const path = join(folder, "jobs.yaml");
  await writeFile(path, text);
  return path;
}

test.each([
  ["UTF-8", Buffer.from(GOOD)],
  ["a byte order mark and CRLF, as Windows saves it", Buffer.from(`\uFEFF${GOOD.replaceAll("\n", "\r\n")}`)],
  ["UTF-16", Buffer.from(`\uFEFF${GOOD}`, "utf16le")],
])("jobs are read from a file in %s", async (_, bytes) => {
  const { jobs } = await readJobFile(await written(bytes));

  expect(jobs.map(({ name, source, everyMs }) => [name, source.text, everyMs])).toEqual([
    ["home", "zfs:tank/home", 600_000],
    ["books", "btrfs:/srv/bücher", 86_400_000],
  ]);
  expect(jobs[0]?.keepAtTarget.map(({ text }) => text)).toEqual(["last:30", "grid:24x1h | 30x1d"]);
});

const SIDES = "\n    source: zfs:a\n    target: zfs:b";

test.each([
  ["", '1:1: the file must have fields, each in a line of its own like "name: value"'],
  ["defaults: {}", '1:1: there are no jobs: begin with "jobs:"'],
  ["jobs:\n", "1:6: jobs must have fields"],
  [`jobs:\n  a:${SIDES}\n    rat: 3`, '5:5: the job "a" can\'t have "rat": it may have source, target,'],
  [`jobs:\n  a:${SIDES}\n    rate: much`, '5:11: rate of "a": "much" is not a size'],
  [`jobs:\n  a:${SIDES}\n    rate:`, '5:10: rate of "a": it has no value'],
  [`jobs:\n  a:\n    source: zfs:a`, '2:3: target of "a": it is missing'],
  [`jobs:\n  a:${SIDES}\n  a:${SIDES}`, "5:3: Map keys must be unique"],
  [`jobs:\n  a b:${SIDES}`, '2:3: "a b" can\'t be the name of a job'],
  [`defaults:\n  every: soon\njobs:\n  a:${SIDES}`, '2:10: every of "a": "soon" is not a duration'],
  [`jobs:\n  a:\n    source: "zfs:a\n`, "4:1: Missing closing"],
  [`jobs:\n  a:${SIDES}\n    filter: { "a<": ! }`, '5:13: filter of "a": rule "a<"'],
])("mistakes are told with their line: %j", async (text, message) => {
  const path = await written(text);

  const error: unknown = await readJobFile(path).catch((cause: unknown) => cause);

  expect(String(error)).toContain(`${path}:${message}`);
});

test("a file of jobs may have 1 MiB, and one without an end is refused", async () => {
  const path = await written(GOOD.padEnd(2 ** 20 - 2, "#"));

  expect((await readJobFile(path)).jobs).toHaveLength(2);
  await expect(readJobFile("/dev/zero")).rejects.toThrow("/dev/zero has more than 1 MiB");
});

test("check takes the --config of run", async () => {
  const path = await written(GOOD);

  expect(await runHere(["replicate", "check", "--config", path])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`${path} is valid`),
  });
  expect(await runHere(["replicate", "check", "other.yaml", "--config", path])).toMatchObject({ code: 2 });
});
