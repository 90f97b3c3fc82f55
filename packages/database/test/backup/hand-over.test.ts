/* A database that hands its address over, or loses it, confirms no write that a restore would lack. */
import { execFile } from "node:child_process";
import { mkdir, rename, truncate, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { openBucket, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { createStatusHandler, listenHttp } from "@holdfast/http";
import { BackupError } from "@holdfast/member";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, inject, onTestFinished, test, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { ANSWERS, answersOf, fillBills, LATER_ANSWERS, replaceDraft } from "../queries/copies.ts";
import { all, clientHere, openHere } from "../stage.ts";
import { CONFLICT, DAY_MINUTES, moveClock, send, SUPERSEDED } from "./later.ts";
import { answering, backedUp, contentOf, onPut } from "./stage.ts";

const HAND_OVER = { handOver: true };

type Write = () => Promise<unknown>;

/** Each prepares one kind of write. */
const WRITES: Readonly<Record<string, (db: Database) => Promise<Write> | Write>> = {
  put: (db) => () => db.put("new", 1),
  delete: (db) => () => db.delete("old"),
  increment: (db) => () => db.increment("old"),
  transaction: (db) => () => db.transaction((tx) => tx.put("new", 1)),
  allocateIds: (db) => () => db.allocateIds(1),
  "new dataset": (db) => () => db.dataset("new"),
  destroyDataset: (db) => db.dataset("doomed").then(() => () => db.destroyDataset("doomed")),
  record: (db) => db.collection("users").then((users) => () => users.put("ada", {})),
  job: (db) => db.queue("mail").then((queue) => () => queue.add({})),
  "new object": (db) => db.objects("files").then((files) => () => files.put("new", "text")),
  append: (db) => db.objects("files").then((files) => () => files.append("old", "text")),
  "deletion of an object": (db) => db.objects("files").then((files) => () => files.delete("old")),
};

async function fill(db: Database): Promise<void> {
  await db.put("old", 1);
  await (await db.objects("files")).put("old", "text");
}

/** The statuses of /readyz and /healthz. */
async function probesOf(db: Database): Promise<() => Promise<number[]>> {
  const site = await listenHttp({ host: "127.0.0.1", port: 0 }, createStatusHandler(db), SILENT_LOGGER);
  onTestFinished(() => site.close(0));
  return () =>
    Promise.all(["/readyz", "/healthz"].map(async (path) => (await fetch(new URL(path, site.url))).status));
}

test("after a hand-over, the new container has all unsent writes, and the old one refuses each kind of write", async () => {
  const { db, folder, reopen } = await answering();
  await fill(db);
  const writes = new Map<string, Write>();
  for (const [name, prepare] of Object.entries(WRITES)) writes.set(name, await prepare(db));

  const fresh = await reopen(await newFolder(), HAND_OVER);

  for (const [name, write] of writes)
    expect([name, await write().catch((error: unknown) => error)]).toMatchObject([name, SUPERSEDED]);
  const reader = await openHere(folder, { readOnly: true, volume: { log: SILENT_LOGGER } });
  for (const each of [reader, fresh]) {
    expect(await each.getMany(["old", "new"])).toEqual([1, undefined]);
    expect(await all((await each.objects("files")).list())).toMatchObject([{ name: "old", size: 4 }]);
  }
  expect(await fresh.datasets()).toEqual(await reader.datasets());
});

/** Hands the address over, and lets the owner write between the newcomer's draft and its question. */
async function afterDraft({ address, reopen }: Awaited<ReturnType<typeof answering>>, write: Write) {
  let written: Promise<unknown> | undefined;
  await onPut(address, async (key) => {
    if (key.includes("/stop-")) await (written ??= write());
  });
  const fresh = await reopen(await newFolder(), HAND_OVER);
  expect(written).toBeDefined();
  return fresh;
}

test("the items, records, jobs and ids that follow the draft of a hand-over are in the new container and in its backup", async () => {
  const stage = await answering();
  const [{ db }, indexes] = [stage, { team: { fields: ["team"] } } as const];
  const [users, queue] = [await db.collection("users", { indexes }), await db.queue("mail")];
  await fill(db);
  await db.flushBackup();
  let id = 0n;

  const fresh = await afterDraft(stage, async () => {
    await Promise.all([
      db.delete("old"),
      db.put("new", 1),
      users.put("ada", { team: "engines" }),
      queue.add({}),
    ]);
    id = await db.allocateIds(1000);
  });

  await send(fresh, "order");
  for (const each of [fresh, await stage.restored()]) {
    expect(await each.getMany(["old", "new", "order"])).toEqual([undefined, 1, true]);
    expect(await (await each.collection("users", { indexes })).by("team").count()).toBe(1);
    expect(await (await each.queue("mail")).counts()).toMatchObject({ waiting: 1 });
    expect(await each.allocateIds(1)).toBeGreaterThanOrEqual(id + 1000n);
  }
  expect(await stage.files("base")).toHaveLength(1);
});

test("reports and lists lose no record and no included value in a hand-over, or in a restore", async () => {
  const stage = await answering();
  const change = await fillBills(stage.db);
  await stage.db.flushBackup();

  const fresh = await afterDraft(stage, change);

  await send(fresh, "order");
  for (const each of [await stage.restored(), fresh]) {
    expect(await answersOf(each)).toMatchObject(ANSWERS);
    await replaceDraft(each);
    expect(await answersOf(each)).toMatchObject(LATER_ANSWERS);
  }
});

test("an object and a dataset that follow the draft of a hand-over are in the new container", async () => {
  const stage = await answering();

  const fresh = await afterDraft(stage, async () => {
    await fill(stage.db);
    await (await stage.db.dataset("new")).put("a", 1);
  });

  expect(await contentOf(fresh)).toEqual(
    await contentOf(await openHere(stage.folder, { readOnly: true, volume: { log: SILENT_LOGGER } })),
  );
});

test("a deploy whose restore fails does not stop the old container", async () => {
  const { db, files, reopen } = await answering();
  for (const base of await files("base")) await truncate(base, 20);

  await expect(reopen(await newFolder(), HAND_OVER)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_BACKUP_DAMAGED",
  });

  expect([await files("talks"), await db.increment("orders")]).toEqual([[], 1]);
});

test("the old container emits one event, is unready beside its successor, and fails its liveness probe once that has written and ended", async () => {
  const { db, reopen } = await answering();
  const [probes, onStop] = [await probesOf(db), vi.fn<() => void>()];
  db.on("superseded", onStop);
  expect(await probes()).toEqual([200, 200]);

  const fresh = await reopen(await newFolder(), HAND_OVER);
  await send(fresh, "order");

  await expect.poll(probes).toEqual([503, 200]);
  expect((await db.status()).isHealthy).toBe(false);
  await fresh.close();
  await expect.poll(probes).toEqual([503, 503]);
  expect(onStop).toHaveBeenCalledTimes(1);
});

test("the old container takes writes and jobs again after a deploy that has failed without a change", async () => {
  const { db, reopen, restored } = await answering();
  const [probes, queue, run] = [await probesOf(db), await db.queue("mail"), vi.fn<() => void>()];
  await queue.add({}, { id: "first" });
  const failed = await reopen(await newFolder(), HAND_OVER);
  const onError = vi.fn<(error: unknown) => void>();
  queue.work(run, { onError });
  await expect.poll(probes).toEqual([503, 200]);
  expect(run).not.toHaveBeenCalled();

  await failed.close();

  await expect.poll(probes).toEqual([200, 200]);
  await expect.poll(() => run).toHaveBeenCalledTimes(1);
  await send(db, "order");
  expect([await (await restored()).get("order"), (await db.status()).problems]).toEqual([true, []]);
  expect(onError).not.toHaveBeenCalled();
});

test("the old container takes writes again if the new one dies between its question and its claim", async () => {
  const { db, address, files, restored } = await answering();
  const [claim = ""] = await files("claims");
  const talk = join(address, "talks", basename(claim).split("-")[2] ?? "");
  await mkdir(talk, { recursive: true });
  // A question is heard only after a first look, which this one proves.
  for (const [bell, question] of ["status-0a", "stop-0b"].entries()) {
    for (const name of [question, `bell-${bell + 1}`]) await writeFile(join(talk, name), "");
    await expect
      .poll(async () => (await files("talks")).join())
      .toContain(bell === 0 ? "busy-0a" : "released-");
  }
  await expect(db.put("early", true)).rejects.toMatchObject(SUPERSEDED);

  moveClock(6);

  await expect.poll(() => send(db, "order")).toBeUndefined();
  expect(await (await restored()).getMany(["early", "order"])).toEqual([undefined, true]);
});

test("an old container that restarts during an outage of the bucket has ended, and can still be read", async () => {
  const { db, folder, address, reopen } = await answering();
  await db.put("first", true);
  await reopen(await newFolder(), HAND_OVER);
  await db.close();
  await rename(address, `${address}-away`);

  await expect(reopen()).rejects.toMatchObject(SUPERSEDED);

  expect(await (await openHere(folder, { readOnly: true })).get("first")).toBe(true);
});

test("the old container closes after a hand-over, also with ephemeral items, a lock and workers", async () => {
  const { db, reopen, restored, warnings } = await answering();
  await db.put("present", true, { ephemeral: true });
  await db.lock("printer");
  (await db.queue("mail")).work(() => {}, { onError() {} });
  const fresh = await reopen(await newFolder(), HAND_OVER);

  await expect(db.close()).resolves.toBeUndefined();

  expect(warnings).not.toContain("backup.rest-unsent");
  await send(fresh, "order");
  expect(await (await restored()).getMany(["present", "order"])).toEqual([undefined, true]);
});

test("an old container that restarts with handOver gets the address back, with the orders of its successor", async () => {
  const { db, folder, reopen } = await answering();
  await db.put("first", true);
  const fresh = await reopen(await newFolder(), HAND_OVER);
  await db.close();
  await send(fresh, "second");
  await fresh.put("third", true);

  const again = await reopen(folder, HAND_OVER);

  expect(await again.getMany(["first", "second", "third"])).toEqual([true, true, true]);
  await expect(fresh.put("late", true)).rejects.toMatchObject(SUPERSEDED);
});

test("an owner that cannot send its last writes keeps the address, and hands it over once it can", async () => {
  const { db, address, reopen } = await answering();
  let failuresCount = 0;
  await onPut(address, (key) => {
    if (key.includes("/0/") && (failuresCount += 1) <= 3)
      throw new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down");
  });
  await db.put("order", true);

  const fresh = await reopen(await newFolder(), HAND_OVER);

  expect([await fresh.get("order"), failuresCount > 3]).toEqual([true, true]);
});

test("a hand-over does not wait for silence if the first release of the claim is lost", async () => {
  const { address, reopen } = await answering();
  let releasesCount = 0;
  await onPut(address, (key) => {
    if (key.includes("/released-") && (releasesCount += 1) === 1)
      throw new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down");
  });

  await reopen(await newFolder(), HAND_OVER);

  expect(releasesCount).toBeGreaterThan(1);
});

test("an owner that was cut off stops at its next step, and a restore names the writes that it had confirmed", async () => {
  const { db, seized, restored, warnings } = await backedUp();
  await send(await seized(), "order");

  const error = await send(db, "visit").catch((reason: unknown) => reason);

  expect(error).toMatchObject(CONFLICT);
  await expect(db.put("late", true)).rejects.toMatchObject(SUPERSEDED);
  const [, history] = /--history (\w+)/.exec(String(error)) ?? [];
  expect(await (await restored({ history })).getMany(["visit", "late"])).toEqual([true, undefined]);
  expect(await (await restored()).getMany(["order", "visit"])).toEqual([true, undefined]);
  expect(warnings).toContain("backup.copy-left-out");
});

test("a database that has handed over does not open without the option", async () => {
  const { db, folder, reopen } = await answering();
  await reopen(await newFolder(), HAND_OVER);
  await db.close();

  await expect(openHere(folder)).rejects.toMatchObject(SUPERSEDED);
});

test.each(Object.entries(WRITES))(
  "a machine that wakes from a long pause looks before it confirms a write: %s",
  async (_, prepare) => {
    const { db, address } = await backedUp();
    await fill(db);
    const write = await prepare(db);
    await db.flushBackup();
    const access = {
      bucket: await openBucket(address),
      signal: new AbortController().signal,
      log: SILENT_LOGGER,
    };
    await withMoment(access, { claims: true }, async () => "a deploy during the pause");

    moveClock(4 * DAY_MINUTES);

    await expect(write()).rejects.toMatchObject(SUPERSEDED);
  },
);

test("a machine that wakes from a long pause goes on if nobody has taken its address", async () => {
  const { db, restored } = await backedUp();

  moveClock(4 * DAY_MINUTES);
  await send(db, "order");

  expect(await (await restored()).get("order")).toBe(true);
});

/** Writes until a write is refused. Programs run its text too. */
async function writeUntilRefused(
  name: string,
  write: (key: string) => Promise<unknown>,
  onFirst: () => void,
) {
  const keys: string[] = [];
  for (;;) {
    const key = `${name}-${keys.length}`;
    const code = await write(key).then(
      () => undefined,
      (error) => String(error.code),
    );
    if (code !== undefined) return { code, keys };
    if (keys.push(key) === 1) onFirst();
  }
}

test(
  "a deploy that overlaps loses no confirmed write of any process, client or command",
  { tags: "long" },
  async () => {
    const { db, folder, address, reopen } = await answering();
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    const [files, remote] = [await db.objects("files"), await (await clientHere(volume)).dataset("main")];
    const command = (key: string) =>
      promisify(execFile)(process.execPath, [inject("command"), "put", folder, key, "1", "--json"]).catch(
        ({ stderr }) => {
          throw Object.assign(new Error(stderr), { code: /ERR_HOLDFAST_\w+/.exec(stderr)?.[0] });
        },
      );
    const begun = vi.fn<() => void>();
    const here = Object.entries<(key: string) => Promise<unknown>>({
      owner: (key) => db.put(key, 1),
      object: (key) => files.put(key, "text"),
      client: (key) => remote.put(key, "1"),
      command,
    }).map(([name, write]) => writeUntilRefused(name, (key) => setTimeout(50).then(() => write(key)), begun));
    const programs = Object.entries({
      sender: { backup: { address, everyMs: 10_000 } },
      plain: {},
      relaxed: { durability: "relaxed" },
    }).map(
      ([name, options]) =>
        new Program(
          folder,
          `process.removeAllListeners("warning");
        const [db, { setTimeout }] = [await open(folder, ${JSON.stringify(options)}), await import("node:timers/promises")];
        const outcome = await (${String(writeUntilRefused)})("${name}", (key) => setTimeout(50).then(() => db.put(key, 1)), () => console.log("begun"));
        await db.close();
        console.log(JSON.stringify(outcome));`,
        ),
    );
    for (const program of programs) expect(await program.line()).toBe("begun");
    await expect.poll(() => begun).toHaveBeenCalledTimes(here.length);

    const fresh = await reopen(await newFolder(), HAND_OVER);

    const there = programs.map(async (program): ReturnType<typeof writeUntilRefused> =>
      JSON.parse((await program.line()) ?? ""),
    );
    const outcomes = await Promise.all([...here, ...there]);
    expect(outcomes).toMatchObject(outcomes.map(() => SUPERSEDED));
    const [objects, missing] = [await fresh.objects("files"), [] as string[]];
    for (const key of outcomes.flatMap(({ keys }) => keys))
      if ((await (key.startsWith("object") ? objects.stat(key) : fresh.get(key))) === undefined)
        missing.push(key);
    expect(missing).toEqual([]);
  },
);
