/* The backup belongs to the database, and its address knows where that lies. */
import { execFile } from "node:child_process";
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { openBucket, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { restoreVolumeBy } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, inject, onTestFinished, test } from "vitest";
import { openHere } from "../stage.ts";
import { CONFLICT, send, SUPERSEDED } from "./later.ts";
import { answering, backedUp } from "./stage.ts";

const QUIET = { volume: { log: SILENT_LOGGER } };

function holdfast(words: readonly string[]): Promise<{ code: unknown; stderr: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [inject("command"), ...words], (error, _, stderr) =>
      resolve({ code: error?.code ?? 0, stderr }),
    );
  });
}

/** A process without the option. At a line on its input, it stores a result and closes. */
async function worker(folder: string): Promise<() => Promise<unknown>> {
  const program = new Program(
    folder,
    `const db = await open(folder);
    console.log("open");
    await new Promise((resolve) => process.stdin.once("data", resolve));
    await db.put("result", true);
    await db.close();
    process.stdin.destroy();`,
  );
  expect(await program.line()).toBe("open");
  return () => (program.child.stdin?.write("\n"), program.exit());
}

/** Follows the command that an error prints. */
async function follow(error: unknown): Promise<void> {
  const [, command = ""] = /`holdfast ([^`]*)`[^`]*$/.exec(String(error)) ?? [];
  expect(await holdfast(command.split(" "))).toMatchObject({ code: 0 });
}

test.each(["before", "after"])(
  "a worker without the option that has started %s the web process, and outlives it, is in the next deploy",
  async (order) => {
    const folder = await newFolder();
    const backup = `${folder}-copies`;
    const early = order === "before" ? await worker(folder) : undefined;
    const web = await openHere(folder, { backup });
    const finish = early ?? (await worker(folder));
    await expect.poll(() => web.flushBackup()).toBeUndefined();

    await web.close();
    expect(await finish()).toBe(0);

    await rm(folder, { recursive: true });
    const warnings: unknown[] = [];
    const log = {
      ...SILENT_LOGGER,
      warn: (facts: object) => void warnings.push(Reflect.get(facts, "event")),
    };
    expect([await (await openHere(folder, { backup, volume: { log } })).get("result"), warnings]).toEqual([
      true,
      ["backup.restored"],
    ]);
  },
);

test("a script without the option is backed up while the service is closed, also after a shrink", async () => {
  const { db, folder, restored } = await backedUp();
  await db.close();
  expect(await holdfast(["shrink", folder])).toMatchObject({ code: 0 });

  const script = await openHere(folder);
  await script.put("fixed", true);
  await script.close();

  expect(await (await restored()).get("fixed")).toBe(true);
});

test("a script without the option does not take the address from a database that has closed", async () => {
  const { db, folder, files, reopen } = await backedUp();
  await db.close();
  await (await reopen(await newFolder())).close();
  const before = await files("claims");

  await expect(openHere(folder, QUIET)).rejects.toMatchObject(SUPERSEDED);

  expect(await files("claims")).toEqual(before);
  await send(await reopen(), "order");
});

test.each(["a copy", "a restored folder"])("%s contacts nothing without the option", async (kind) => {
  const { db, folder, address, files } = await backedUp();
  await db.close();
  const [other, before] = [await newFolder(), [await files(), await files("talks")]];
  await (kind === "a copy"
    ? cp(folder, other, { recursive: true })
    : holdfast(["restore", address, `${other}/`]));

  const copy = await openHere(other, { create: false });
  await copy.put("test", true);
  await copy.close();

  expect([await files(), await files("talks")]).toEqual(before);
});

test("a command turns no backup on", async () => {
  const folder = await newFolder();
  await (await openHere(folder)).close();
  expect(await holdfast(["backup", folder, `${folder}-copies/`])).toMatchObject({ code: 0 });

  await expect((await openHere(folder)).flushBackup()).rejects.toThrow("no process sends");
});

test("--forget ends the backup beside a process without the option, and not beside one with it", async () => {
  const { db, folder, files } = await backedUp();
  const finish = await worker(folder);
  expect(await holdfast(["backup", folder, "--forget"])).toMatchObject({
    stderr: expect.stringContaining("still sends"),
  });
  await db.close();

  expect(await holdfast(["backup", folder, "--forget"])).toMatchObject({ code: 0 });

  const before = await files();
  expect([await finish(), await files()]).toEqual([0, before]);
  expect((await (await openHere(folder)).status()).backup).toBeUndefined();
});

test("a worker without the option follows the web process to another address", async () => {
  const { db, folder, address, reopen } = await backedUp();
  const finish = await worker(folder);
  await db.close();

  const web = await reopen(folder, { address: `${address}-new` });
  await expect.poll(() => web.flushBackup()).toBeUndefined();
  await web.close();
  expect(await finish()).toBe(0);

  const copy = await openHere(await newFolder(), {
    ...QUIET,
    backup: { address: `${address}-new`, restoreOnly: true },
  });
  expect(await copy.get("result")).toBe(true);
});

test("a process without the option that cannot send is unhealthy, and keeps the address", async () => {
  const { db, folder, address, files } = await backedUp({ everyMs: 1000 });
  await db.close();
  await rename(address, `${address}-away`);
  const script = await openHere(folder, QUIET);

  await expect(send(script, "order")).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_UNAVAILABLE" });

  expect((await script.status()).isHealthy).toBe(false);
  await script.close();
  expect(await files()).toEqual([]);
});

test("a backup that was turned on in an outage does not look healthy while no process sends it", async () => {
  const folder = await newFolder();
  await (await openHere(folder, QUIET)).close();
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  const backup = { address: join(`${folder}-unmounted`, "copies"), closeTimeoutMs: 0 };

  await (await openHere(folder, { ...QUIET, backup })).close();

  await expect
    .poll(async () => (await volume.status()).backup)
    .toMatchObject({ hasSender: false, everyMs: 1000 });
});

test.each(["is missing", "has moved"])(
  "a laptop does not replace a production that is closed, and a folder that %s starts after the command in the error",
  async (kind) => {
    const { db, folder, address, files } = await backedUp();
    await send(db, "order");
    await db.close();
    const [other, before] = [await newFolder(), await files()];
    if (kind === "has moved") await rename(folder, other);
    const start = () => openHere(other, { ...QUIET, backup: address });

    const error = await start().catch((reason: unknown) => reason);

    expect([error, await files()]).toMatchObject([CONFLICT, before]);
    expect(String(error)).toContain(`path ${folder}`);
    await follow(error);
    const moved = await start();
    await send(moved, "next");
    expect(await moved.get("order")).toBe(true);
  },
);

/** A copy of the folder that has started with the option while the address could not be reached. */
async function offlineCopy({ folder, address }: Awaited<ReturnType<typeof backedUp>>) {
  const laptop = await newFolder();
  await cp(folder, laptop, { recursive: true });
  await rename(address, `${address}-away`);
  const copy = await openHere(laptop, { ...QUIET, backup: { address, everyMs: 5000 } });
  await rename(`${address}-away`, address);
  return copy;
}

test("a laptop that has started offline does not replace a production that is closed", async () => {
  const stage = await answering();
  await stage.db.close();
  const [before, copy] = [await stage.files(), await offlineCopy(stage)];

  await expect(send(copy, "test")).rejects.toMatchObject(CONFLICT);

  await expect(copy.get("test")).rejects.toMatchObject(SUPERSEDED);
  await copy.close();
  expect(await stage.files()).toEqual(before);
});

test("a laptop that has started offline does not release the address of production", async () => {
  const stage = await backedUp();
  await stage.db.close();
  for (const release of await stage.files("talks")) await rm(release);

  await (await offlineCopy(stage)).close();

  expect(await stage.files("talks")).toEqual([]);
});

test(
  "after a failed deploy, the web process starts again beside a worker without the option",
  { tags: "long" },
  async () => {
    const { db, folder, reopen, restored } = await backedUp({ everyMs: 5000 });
    const finish = await worker(folder);
    await db.close();
    await (await reopen(await newFolder(), { handOver: true })).close();

    await send(await reopen(), "order");

    expect([await finish(), await (await restored()).getMany(["order", "result"])]).toEqual([
      0,
      [true, true],
    ]);
  },
);

test("a folder that was restored to a time confirms no write that the backup would lack, until the command in the error", async () => {
  const { db, folder, address, reopen, restored } = await backedUp();
  await db.close();
  await rm(folder, { recursive: true });
  const access = {
    bucket: await openBucket(address),
    signal: new AbortController().signal,
    log: SILENT_LOGGER,
  };
  await withMoment(access, { atMs: Date.now() }, ({ read, senderState }) =>
    restoreVolumeBy({ read, senderState }, join(folder, "/"), {}),
  );

  const error = await reopen().catch((reason: unknown) => reason);

  expect(error).toMatchObject(CONFLICT);
  await expect(reopen(folder, { address: `${address}-unmounted/copies` })).rejects.toThrow(
    "is its disk mounted?",
  );
  await (await reopen(folder, { restoreOnly: true })).close();
  await follow(error);
  await send(await reopen(), "order");
  expect(await (await restored()).get("order")).toBe(true);
});
