/*
 * What docs/copies/replication.md and zfs-and-btrfs.md show: calls and files are read as the command reads them, and sessions are typed on a real btrfs.
 */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { obstacleToBtrfs, startBtrfsWorld } from "@holdfast/file-systems";
import { JOB_FIELDS, readJob, readJobFile } from "@holdfast/replication-jobs";
import { UsageError } from "@holdfast/text";
import { Command } from "commander";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { addReplicateCommands } from "../../../src/cli/replicate/replicate-options.ts";

const COMMAND = inject("command");
const read = (name: string): Promise<string> =>
  readFile(new URL(`../../../../../docs/copies/${name}`, import.meta.url), "utf8");
/** restoring.long.test.ts types the rest. */
const [fileSystems = ""] = (await read("zfs-and-btrfs.md")).split(/^## Restoring$/m);
/** backup.long.test.ts types the section that is left out. */
const page = (await read("replication.md")).replace(/^## A second volume$.*?(?=^## )/ms, "") + fileSystems;

let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-page-"));
});
afterAll(() => rm(folder, { recursive: true }));

function blocksOf(language: string): readonly string[] {
  return [...page.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, "gms"))].map(
    ([, block = ""]) => block,
  );
}

/** Words of a shell line without anything but single quotes in it. */
function wordsOf(line: string): readonly string[] {
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
}

test.each(blocksOf("sh").flatMap((block) => block.trim().split("\n")))("%s describes a job", async (line) => {
  const names: string[] = [];
  const program = new Command().enablePositionalOptions();
  addReplicateCommands(
    program,
    () => {},
    async (name, values) => {
      const job = readJob(name, values, (field, problem) => new UsageError(`${field}: ${problem}`));
      names.push(job.name);
      return 0;
    },
  );

  await program.parseAsync(wordsOf(line).slice(1), { from: "user" });

  expect(names).toHaveLength(1);
});

test.each(blocksOf("yaml").filter((text) => text.includes("jobs:")))("jobs are read: %s", async (text) => {
  const path = join(folder, "jobs.yaml");
  await writeFile(path, text);

  expect((await readJobFile(path)).jobs.length).toBeGreaterThan(0);
});

test("the table has each field of a job", () => {
  const [table = ""] = /^\| field \| purpose .*?\n\n/ms.exec(page) ?? [];

  expect(JOB_FIELDS.filter((field) => !table.includes(`\`${field}\``))).toEqual([]);
});

const obstacle = obstacleToBtrfs();

test.skipIf(obstacle !== undefined)("sessions go as the page shows them", async () => {
  const world = await startBtrfsWorld();
  try {
    const [data, backup] = [await world.mount("data"), await world.mount("backup")];
    const commands = blocksOf("console").flatMap((block) => block.split(/^\$ /m).slice(1));
    const script = [
      "set -e; mount -t tmpfs none /mnt; mkdir /mnt/data /mnt/backup",
      `mount --bind ${data} /mnt/data; mount --bind ${backup} /mnt/backup`,
      "btrfs -q subvolume create /mnt/data/home; btrfs -q subvolume create /mnt/data/old; mkdir /mnt/backup/_btrbk; echo text >/mnt/data/home/notes",
      "btrfs -q subvolume snapshot -r /mnt/data/old /mnt/data/old.20261220",
      "btrfs -q send /mnt/data/old.20261220 2>/dev/null | btrfs -q receive /mnt/backup/_btrbk",
      `export XDG_STATE_HOME=${folder}; holdfast() { "${process.execPath}" "${COMMAND}" "$@"; }; set +e`,
      ...commands.map((command) => `echo '-- next --'; ${command.split("\n")[0]}`),
    ].join("\n");

    const printed = (await world.command("bash", "-c", script)).split("-- next --\n").slice(1);

    expect(printed.map(comparable)).toEqual(
      commands.map((command) => comparable(command.slice(command.indexOf("\n") + 1))),
    );
    expect(commands.length).toBeGreaterThan(4);
  } finally {
    await world.close();
  }
});

/** Times and sizes differ from one run to the next. */
function comparable(output: string): string {
  return output
    .replaceAll(/\d{8}_\d{6}_\d{3}/g, "TIME")
    .replaceAll(/\d+ s ago/g, "AGO")
    .replaceAll(/\d+ B\b/g, "SIZE")
    .replaceAll(/in [\d.]+ s$/gm, "in SECONDS")
    .replaceAll(/-(?:JOB|[0-9a-f]{12}):/g, "-JOB:")
    .replaceAll(/ +/g, " ")
    .trim();
}
