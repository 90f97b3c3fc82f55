/* A newcomer asks the owner of an address, unless that one has released it. */
import { existsSync } from "node:fs";
import { readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Bucket, ContinuousBackup, openBucket, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { BackupError } from "@holdfast/member";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { openByPlan } from "@holdfast/volume-node";
import { newFolder, Program } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { openHere } from "../stage.ts";
import { CONFLICT, moveClock, send, SUPERSEDED } from "./later.ts";
import { answering, backedUp, onPut, setTimes, unbind } from "./stage.ts";

type Stage = Awaited<ReturnType<typeof backedUp>>;

/** Each question rings a bell, and the last bell stays. */
async function wasAsked({ files }: Stage): Promise<boolean> {
  return (await files("talks")).some((path) => basename(path).startsWith("bell-"));
}

async function isReleased({ files }: Stage): Promise<boolean> {
  const [highest = ""] = await files("claims");
  return (await files("talks")).some((path) => /released-\d+-(\w+)$/.exec(path)?.[1] === highest.slice(-8));
}

/** A process that has sent a key, and closes its database at a line on its input. */
async function worker({ folder, address }: Stage, key: string): Promise<Program> {
  const program = new Program(
    folder,
    `const db = await open(folder, { backup: { address: ${JSON.stringify(address)}, closeTimeoutMs: Infinity } });
    await db.put("${key}", true);
    await db.flushBackup();
    console.log("sent");
    await new Promise((resolve) => process.stdin.once("data", resolve));
    await db.close();
    process.exit();`,
  );
  expect(await program.line()).toBe("sent");
  return program;
}

async function stop(program: Program): Promise<void> {
  program.child.stdin?.write("\n");
  expect(await program.exit()).toBe(0);
}

test("a laptop with the settings of production is refused, and learns the host, the path and three ways on", async () => {
  const { db, folder, files, reopen, restored } = await answering();
  const [laptop, before] = [await newFolder(), await files()];

  const error = await reopen(laptop).catch((reason: unknown) => reason);

  expect(error).toMatchObject({ ...CONFLICT, name: "BackupError" });
  for (const text of [`host ${hostname()}`, `path ${folder}`, "restoreOnly", "stop it first", "handOver"])
    expect(String(error)).toContain(text);
  expect([existsSync(join(laptop, "volume.hf")), await files()]).toEqual([false, before]);
  await send(db, "order");
  expect(await (await restored()).get("order")).toBe(true);
});

test("a folder that is up to date is refused while another one runs, and starts once that has closed", async () => {
  const { db, reopen, restored } = await answering();
  await db.close();
  const other = await reopen(await newFolder());

  await expect(reopen()).rejects.toThrow("is running");
  await other.close();

  await send(await reopen(), "order");
  expect(await (await restored()).get("order")).toBe(true);
});

test("a laptop is refused after a rolling restart to a process with a longer interval", async () => {
  const { db, folder, address, reopen } = await answering();
  const url = join(folder, "volume.hf");
  const volume = await openByPlan(url, timeOptions());
  const slow = new ContinuousBackup(await openBucket(address), {
    url,
    everyMs: 86_400_000,
    log: SILENT_LOGGER,
  });
  onTestFinished(async () => {
    slow.stop();
    await volume.close();
  });
  await slow.begin(volume, undefined);
  await db.close();

  await expect(reopen(await newFolder())).rejects.toThrow("is running");
});

test("a deploy that is still restoring answers, so a laptop does not take its address", async () => {
  const { db, address, reopen } = await answering();
  await db.close();
  await unbind(address);
  const access = {
    bucket: await openBucket(address),
    signal: new AbortController().signal,
    log: SILENT_LOGGER,
  };

  const laptop = withMoment(
    access,
    { claims: true, wish: "status" },
    async () => await reopen(await newFolder()),
  );

  await expect(laptop).rejects.toThrow("is running");
});

test("a deploy that is slow to open its restored folder answers, so the old container does not take the address back", async () => {
  const { db, files, reopen } = await answering();
  const begin = vi.spyOn(ContinuousBackup.prototype, "begin");
  onTestFinished(() => begin.mockRestore());
  const answersCount = async () => (await files("talks")).filter((path) => path.includes("busy-")).length;
  begin.mockImplementationOnce(async function (this: ContinuousBackup, ...call) {
    const before = await answersCount();
    await vi.waitFor(async () => expect(await answersCount()).toBeGreaterThan(before));
    return await this.begin(...call);
  });

  const fresh = await reopen(await newFolder(), { handOver: true });

  await send(fresh, "order");
  await expect(db.get("order")).rejects.toMatchObject(SUPERSEDED);
});

test("a deploy whose restore fails releases its claim, so the former folder starts without a question", async () => {
  const stage = await backedUp();
  await stage.db.close();
  const [[base = ""], before] = [await stage.files("base"), await stage.files("claims")];
  const bytes = await readFile(base);
  await truncate(base, 20);
  await expect(stage.reopen(await newFolder())).rejects.toMatchObject({
    code: "ERR_HOLDFAST_BACKUP_DAMAGED",
  });
  await writeFile(base, bytes);

  expect([(await stage.files("claims")).length, await isReleased(stage)]).toEqual([before.length + 1, true]);
  await send(await stage.reopen(), "order");
  expect(await wasAsked(stage)).toBe(false);
});

test("a folder that was refused does not start during an outage of the bucket", async () => {
  const { db, address, reopen } = await answering();
  await db.close();
  await reopen(await newFolder());
  await expect(reopen()).rejects.toThrow("is running");
  await rename(address, `${address}-away`);

  await expect(reopen()).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_UNAVAILABLE" });
});

test("handOver is refused beside restoreOnly, before the owner is asked", async () => {
  const stage = await backedUp();

  await expect(stage.reopen(await newFolder(), { handOver: true, restoreOnly: true })).rejects.toThrow(
    TypeError,
  );

  expect(await wasAsked(stage)).toBe(false);
});

test("a start after an orderly close does not ask, on the same disk or on an empty one", async () => {
  const stage = await backedUp();
  await stage.db.close();

  for (const folder of [stage.folder, await newFolder()]) {
    const db = await stage.reopen(folder);
    expect(await isReleased(stage)).toBe(false);
    await db.increment("starts");
    await db.close();
    expect(await isReleased(stage)).toBe(true);
  }

  expect([await wasAsked(stage), await (await stage.restored()).get("starts")]).toEqual([false, 2]);
});

test("a database that cannot send its last writes does not release the address", async () => {
  const stage = await backedUp();
  await onPut(stage.address, (key) => {
    if (key.includes("/0/")) throw new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down");
  });
  await stage.db.put("order", 1);

  await stage.db.close();

  expect([stage.warnings.includes("backup.rest-unsent"), await isReleased(stage)]).toEqual([true, false]);
});

test("an empty disk gets the address of an owner that is silent, after it has asked, and warns that writes may be missing", async () => {
  setTimes({ waitMs: 50, pollMs: 10 });
  const stage = await backedUp({ everyMs: 5000 });
  await send(stage.db, "order");
  await stage.db.close();
  for (const release of await stage.files("talks")) await rm(release);

  const heir = await stage.reopen(await newFolder());

  expect([await wasAsked(stage), await heir.get("order")]).toEqual([true, true]);
  expect(stage.warnings).toContain("backup.owner-silent");
});

test("a question that a dead deploy has left does not stop the owner at its next start", async () => {
  const { db, files, reopen } = await answering();
  await db.close();
  const talk = dirname((await files("talks"))[0] ?? "");
  for (const name of ["stop-0123456789ab", "bell-1"]) await writeFile(join(talk, name), "");

  const again = await reopen();
  await expect.poll(() => existsSync(join(talk, "wait-0123456789ab"))).toBe(true);
  // This answer comes from a later look.
  await expect(reopen(await newFolder())).rejects.toThrow("is running");

  await expect(send(again, "order")).resolves.toBeUndefined();
});

test("a start that only sends empty steps does not make the former folder outdated", async () => {
  const { db, files, reopen, restored } = await backedUp();
  await send(db, "first");
  await db.close();
  const [folder, before] = [await newFolder(), await files("0")];
  await (await reopen(await newFolder())).close();
  const reader = await reopen(folder);
  await reader.flushBackup();
  await reader.close();
  expect(await files("0")).not.toEqual(before);

  await send(await reopen(), "order");

  expect(await (await restored()).getMany(["first", "order"])).toEqual([true, true]);
});

test("an item that expires in a failed deploy does not make the former folder outdated", async () => {
  const { db, files, reopen, restored } = await backedUp();
  await db.put("session", true, { expiresMs: 1_800_000 });
  await db.close();
  moveClock(31);
  const [before, failed] = [await files("0"), await reopen(await newFolder())];
  await failed.watch({ prefix: "session" }).ready;
  await expect.poll(() => failed.flushBackup().then(() => files("0"))).not.toEqual(before);
  await failed.close();

  await send(await reopen(), "order");

  expect(await (await restored()).getMany(["session", "order"])).toEqual([undefined, true]);
});

test.each([1, 3])(
  "an idle database with %i members makes at most one request in each interval, and stores no file",
  async (count) => {
    const { db, folder, address, files } = await backedUp();
    await db.close();
    const [url, bucket] = [join(folder, "volume.hf"), await openBucket(address)];
    Object.assign(bucket, { remembersMissing: false });
    // The looks are a day apart, and only the test ends an interval.
    const [at, looks] = [backgroundClock.at.bind(backgroundClock), [] as (() => void)[]];
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(backgroundClock, "at").mockImplementation((timeMs, action) => {
      if (timeMs > backgroundClock.now() + 80_000_000) looks.push(action);
      return at(timeMs, action);
    });
    for (let index = 0; index < count; index += 1) {
      const volume = await openByPlan(url, timeOptions());
      const backup = new ContinuousBackup(bucket, { url, everyMs: 86_400_000, log: SILENT_LOGGER });
      onTestFinished(async () => {
        backup.stop();
        await volume.close();
      });
      await backup.begin(volume, undefined);
    }
    const idle = await openHere(folder);
    await idle.flushBackup();
    const read = vi.spyOn(bucket, "read");
    const bells = (): number => read.mock.calls.filter(([key]) => key.includes("/bell-")).length;
    const lookUntil = async (total: number): Promise<number> => {
      let intervals = 0;
      for (; bells() < total; intervals += 1) {
        for (const look of looks.splice(0)) look();
        await setTimeout(20);
      }
      return intervals;
    };
    const first = await lookUntil(1);
    // The first look may have asked for a round.
    await idle.flushBackup();
    const others = (["list", "folders", "put", "delete"] satisfies (keyof Bucket)[]).map((name) =>
      vi.spyOn(bucket, name),
    );
    const [before, readBefore] = [[await files(), await files("talks")], read.mock.calls.length - bells()];

    const intervals = first + (await lookUntil(10));

    expect(bells()).toBeLessThanOrEqual(intervals);
    expect([others.flatMap(({ mock }): unknown[] => mock.calls), read.mock.calls.length - bells()]).toEqual([
      [],
      readBefore,
    ]);
    expect([await files(), await files("talks")]).toEqual(before);
  },
);

describe("with several processes", { tags: "long" }, () => {
  test("a restart on the same disk after a kill does not ask, and sends at once", async () => {
    const stage = await backedUp();
    await stage.db.close();
    const killed = await worker(stage, "first");
    killed.child.kill("SIGKILL");
    await killed.exit();
    expect(await isReleased(stage)).toBe(false);

    await send(await stage.reopen(), "second");

    expect([await wasAsked(stage), await (await stage.restored()).count()]).toEqual([false, 2]);
  });

  test("a short script that ends by process.exit is backed up in each run, without a question", async () => {
    const stage = await backedUp();
    await stage.db.close();
    const text = `const db = await open(folder, { backup: ${JSON.stringify(stage.address)} });
      await db.increment("runs");
      const { setTimeout } = await import("node:timers/promises");
      do await setTimeout(2000); while ((await db.status()).backup.lagMs > 0);
      process.exit();`;

    for (const run of [1, 2]) {
      expect(await new Program(stage.folder, text).exit()).toBe(0);
      expect(await (await stage.restored()).get("runs")).toBe(run);
    }

    expect(await wasAsked(stage)).toBe(false);
  });

  test("the looks for questions keep no process alive, and its end releases the address", async () => {
    const stage = await backedUp();
    await stage.db.close();
    const text = `await (await open(folder, { backup: ${JSON.stringify(stage.address)} })).put("last", 1);`;

    expect(await new Program(stage.folder, text).exit()).toBe(0);

    expect(await isReleased(stage)).toBe(true);
  });

  test("processes that close together still release the address", async () => {
    const stage = await backedUp();
    await stage.db.close();
    const workers = await Promise.all(["a", "b"].map((key) => worker(stage, key)));

    await Promise.all(workers.map(stop));

    expect(await isReleased(stage)).toBe(true);
  });

  test("a reload of one process after another never releases the address", async () => {
    const stage = await backedUp();
    await stage.db.close();
    const [old, before] = [
      await Promise.all(["a", "b"].map((key) => worker(stage, key))),
      await stage.files("talks"),
    ];

    for (const [index, each] of old.entries()) {
      await stop(each);
      await worker(stage, `new ${index}`);
    }

    expect((await stage.files("talks")).filter((path) => !before.includes(path))).toEqual([]);
    expect(await (await stage.restored()).count()).toBe(4);
  });
});
