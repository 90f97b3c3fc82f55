/* `holdfast replicate` between volume files, as docs/copies/replication.md and the command's own messages tell people to type it. */
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SILENT_LOGGER } from "@holdfast/environment";
import { openLocalSide, readClientsFile, readKeyFile, serveClients } from "@holdfast/replication-jobs";
import { contentOf } from "@holdfast/replication-jobs/test/volume-pair";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import type { Result } from "@holdfast/workplace";
import { afterEach, beforeEach, expect, inject, test, vi } from "vitest";
import { makeVolume, objectReference, type Volume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const sizeBytes = 24n << 20n;
const BACKUP = "holdfast replicate data.hf backup.hf --snapshot";
let folder = "";
let live: Volume;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-backup-"));
  vi.stubEnv("XDG_STATE_HOME", folder);
  await makeVolume(join(folder, "data.hf"), { sizeBytes });
  live = await openPatientVolume(join(folder, "data.hf"));
  await (await live.dataset()).put("ada", "1815");
});

afterEach(async () => {
  await live.close();
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

test("a live volume is backed up, lost and restored as the page says", async () => {
  const page = await readFile(new URL("../../../../../docs/copies/replication.md", import.meta.url), "utf8");
  const [nightly = [], restore = [], beside = []] = [
    ...page.slice(page.indexOf("## A second volume")).matchAll(/^```sh\n(.*?)\n```/gms),
  ].map(([, block = ""]) => block.split("\n"));
  expect([nightly.length, restore.length]).toEqual([2, 2]);
  const users = await live.createDataset("users");
  await users.put("alan", "1912");
  await succeed(...nightly);
  await users.put("grace", "1906");
  await succeed(...nightly);
  expect(await users.snapshots()).toHaveLength(1);
  await live.close();
  await rm(join(folder, "data.hf"));

  await succeed(...restore);
  live = await openPatientVolume(join(folder, "data.hf"));
  await (await live.dataset("users")).delete("alan");
  await succeed(...nightly, ...beside);

  expect(await contentOf(await live.dataset())).toEqual({ ada: "1815" });
  expect(await contentOf(await live.dataset("users-restored"))).toEqual({ grace: "1906" });
});

test("the first call needs no snapshot and no target, and each further one copies the present state", async () => {
  const line = "holdfast replicate data.hf backup.hf";
  expect(await succeed(`${line} --dry-run`)).toContain("would be made as a volume");
  expect(existsSync(join(folder, "backup.hf"))).toBe(false);

  expect(await succeed(line, "holdfast get backup.hf ada")).toContain("1815");

  await succeed("holdfast put data.hf ada 1852");
  expect(await type(line)).toMatchObject({ code: 0, stderr: "" });
  expect(await succeed("holdfast get backup.hf ada")).toContain("1852");
});

test("with --every the backup follows the source, both are pruned, and it takes writes only after its promotion", async () => {
  await makeVolume(join(folder, "backup.hf"), { sizeBytes });
  const backup = await openPatientVolume(join(folder, "backup.hf"));
  const [main, copy] = [await live.dataset(), await backup.dataset()];
  const running = type(`${BACKUP} --every 1h --keep-source last:1 --keep-target last:2`);
  const arrival = (years: readonly string[]): Promise<void> =>
    vi.waitFor(async () => {
      const nights = await Promise.all((await copy.snapshots()).map(({ name }) => contentOf(copy.at(name))));
      expect(nights).toEqual(years.map((ada) => ({ ada })));
    });
  try {
    await arrival(["1815"]);
    for (const years of [
      ["1815", "1816"],
      ["1816", "1817"],
    ] as const) {
      await main.put("ada", years[1]);
      process.emit("SIGUSR2", "SIGUSR2");
      await arrival(years);
    }
  } finally {
    process.emit("SIGTERM", "SIGTERM");
    await Promise.all([running, backup.close()]);
  }

  expect(await running).toMatchObject({ code: 0, stderr: "" });
  expect(await main.snapshots()).toHaveLength(1);
  expect((await type("holdfast put backup.hf ada mine")).stderr).toContain("promote");
  await succeed("holdfast promote backup.hf", "holdfast put backup.hf ada mine");
});

test("sides that cannot work are refused before anything is changed", async () => {
  await symlink("data.hf", join(folder, "link.hf"));
  await writeFile(join(folder, "notes.hf"), "notes");
  const refusals = [
    ["data.hf link.hf", 2, "is the source"],
    ["data.hf#main data.hf", 2, "is the source"],
    ["data.hf zfs:tank", 2, "volumes replicate only with volumes"],
    ["data.hf#main@monday backup.hf", 2, "--snapshots"],
    ["typo.hf backup.hf", 3, "there is no volume"],
    ["data.hf#typo backup.hf", 3, "there is no dataset"],
    ["data.hf notes.hf", 1, "notes.hf"],
    ["data.hf unmounted/backup.hf", 1, "unmounted"],
  ] as const;

  for (const [sides, code, text] of refusals)
    expect(await type(`holdfast replicate ${sides} --snapshot`)).toMatchObject({
      code,
      stderr: expect.stringContaining(text),
    });

  expect(await (await live.dataset()).snapshots()).toEqual([]);
  expect(existsSync(join(folder, "backup.hf"))).toBe(false);
});

test("the remedies of conflicts work as they are printed", async () => {
  await live.createDataset("users");
  await makeVolume(join(folder, "backup.hf"), { sizeBytes });
  const backup = await openPatientVolume(join(folder, "backup.hf"));
  const resolve = async (problem: string, remedy: string): Promise<void> => {
    const { code, stdout } = await type(BACKUP);
    expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringContaining(problem) });
    await succeed(...stdout.split("`").filter((part) => part.startsWith(`holdfast ${remedy}`)), BACKUP);
    expect(await contentOf(await backup.dataset())).toEqual({ ada: "1815" });
  };
  try {
    const main = await backup.dataset();
    await main.put("own", "data");
    await (await backup.createDataset("users")).snapshot("foreign");
    await resolve("place is taken", "replicate set-aside");
    expect(await contentOf(await backup.dataset("main.old"))).toEqual({ own: "data" });

    await main.promote();
    await main.put("ada", "changed");
    await resolve("has diverged", "replicate reset");

    await main.promote();
    await main.snapshot("mine");
    await resolve('a snapshot ("mine")', "replicate reset");

    expect(await succeed("holdfast replicate set-aside backup.hf#main")).toContain("main.old-2");
    await (await backup.objects("files")).put("photo", "own");
    await putPhoto("users");
    await resolve("of its own", "object rm");
  } finally {
    await backup.close();
  }
});

test("a job of a file pushes over TLS, objects included; a client cannot make the volume or use other stores", async () => {
  await putPhoto("main");
  await writeFile(join(folder, "key"), "ab".repeat(32), { mode: 0o600 });
  await writeFile(
    join(folder, "clients.yaml"),
    "clients:\n  alpha: { key-file: key, side: backup.hf#alpha, stores: [files] }\n",
  );
  const { clients } = await readClientsFile(join(folder, "clients.yaml"));
  const opened = await Promise.all(
    clients.map(async (client) => ({
      ...client,
      key: await readKeyFile(client.keyFile),
      endpoint: await openLocalSide(client.side, "stranger"),
    })),
  );
  const service = await serveClients(opened, "tls://127.0.0.1:0", SILENT_LOGGER);
  const job = {
    source: join(folder, "data.hf"),
    target: service.address.replace("//", "//alpha@"),
    "key-file": join(folder, "key"),
  };
  await writeFile(join(folder, "jobs.yaml"), JSON.stringify({ jobs: { job } }));
  const line = `holdfast replicate run --config ${folder}/jobs.yaml`;
  try {
    const [, mkfs = ""] = (await type(line)).stderr.split("`");
    expect(mkfs).toContain("holdfast mkfs");

    expect(await succeed(mkfs, line, "holdfast get backup.hf ada --dataset alpha/main")).toContain("1815");
    expect(await succeed("holdfast object list backup.hf files")).toContain("photo");

    await (await live.dataset()).put("pay", objectReference("payroll", { name: "may", version: "1" }));
    await (await live.dataset()).snapshot("later");
    expect(await type(line)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('stores: ["payroll"]'),
    });
  } finally {
    await service.close();
    await Promise.all(opened.map(({ endpoint }) => endpoint.close()));
  }
});

test("replicate status is not fine while the backup lacks an object that no item names", async () => {
  const status = "holdfast replicate status nightly";
  await succeed(`${BACKUP} --job nightly`);
  await (await live.objects("photos")).put("wedding", "pixels");
  await using backup = await openPatientVolume(join(folder, "backup.hf"));
  await (await backup.objects("photos")).put("wedding", "other pixels");

  const run = await type(`${BACKUP} --job nightly --quiet`);

  const told = {
    code: 1,
    stdout: expect.stringContaining('lacks 1 object ("wedding" in the store "photos")'),
  };
  expect([run, await type(status)]).toMatchObject([told, told]);
  expect((await type(status)).stdout).toMatch(/^nightly: incomplete;/);
  expect(await succeed(`${BACKUP} --job nightly --skip-store photos`, status)).toMatch(
    /^nightly: fine;.*note: the stores "photos" are skipped/s,
  );
  await succeed(run.stdout.split("`")[1] ?? "", `${BACKUP} --job nightly`, status);
  expect(Buffer.from(await (await backup.objects("photos")).read("wedding")).toString()).toBe("pixels");
});

test("a volume is pushed through a program that acts like ssh", async () => {
  const script = `#!/bin/sh\nfor last; do :; done\nexec "${process.execPath}" "${inject("command")}" \${last#holdfast}\n`;
  await writeFile(join(folder, "ssh"), script, { mode: 0o700 });
  await (await live.objects("files", { limitBytes: 4096 })).put("photo", "pixels");
  await live.objects("cache", { fetch: false, maxAgeMs: 1234 });
  await (await live.dataset()).setProperties({ readOnly: true, user: { order: "7" } });

  await succeed(`holdfast replicate data.hf ssh://127.0.0.1${folder}/backup.hf --ssh ${folder}/ssh`);
  await succeed(`holdfast replicate ssh://127.0.0.1${folder}/backup.hf back.hf --ssh ${folder}/ssh`);

  expect(await succeed("holdfast get backup.hf ada")).toContain("1815");
  await using back = await openPatientVolume(join(folder, "back.hf"));
  expect(await back.objectStores()).toMatchObject([{ isCache: true }, { limitBytes: 4096, objectsCount: 1 }]);
  expect(await (await back.dataset()).info()).toMatchObject({ isReadOnly: true, user: { order: "7" } });
});

async function putPhoto(dataset: string): Promise<void> {
  await (
    await live.dataset(dataset)
  ).put("photo", objectReference("files", await (await live.objects("files")).put("photo", "pixels")));
}

/** Runs a line as a shell in the test's folder would. */
function type(line: string): Promise<Result> {
  const words = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  return runHere(words.slice(1).map((word) => (/^\w[\w/]*\.hf/.test(word) ? join(folder, word) : word)));
}

/** Resolves with the output of the last line. */
async function succeed(...lines: readonly string[]): Promise<string> {
  let output = "";
  for (const line of lines) {
    const { code, stdout, stderr } = await type(line);
    if (code !== 0 || stderr !== "") throw new Error(`${line}: exit code ${code}\n${stdout}${stderr}`);
    output = stdout;
  }
  return output;
}
