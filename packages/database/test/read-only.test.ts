/* Handles that only read. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { all, openHere, openPatiently } from "./stage.ts";

const MAY_MOUNT = spawnSync("unshare", ["--map-root-user", "--mount", "true"]).status === 0;

async function closedDatabase(): Promise<string> {
  const folder = await newFolder();
  const db = await openPatiently(folder);
  await db.put("ada", 1815);
  await db.snapshot("monday");
  await (await db.dataset("cache", { limitBytes: 4096 })).put("page", "text");
  await (await db.objects("files")).put("a.txt", Buffer.from("hello"));
  await db.close();
  return folder;
}

test("a database at rest is read without a write to its folder", async () => {
  const folder = await closedDatabase();
  const state = (): unknown => [
    readdirSync(folder),
    readFileSync(join(folder, "volume.hf")).toString("base64"),
  ];
  const before = state();
  const db = await openPatiently(folder, { readOnly: true });

  expect(await all(db.scan())).toEqual([{ key: "ada", value: 1815 }]);
  expect([await db.at("monday").get("ada"), await (await db.dataset("cache")).get("page")]).toEqual([
    1815,
    "text",
  ]);
  expect(Buffer.from((await (await db.objects("files")).read("a.txt")) ?? []).toString()).toBe("hello");
  expect((await db.status()).location).toBe(folder);
  await db.close();
  expect(JSON.stringify(state()) === JSON.stringify(before)).toBe(true);
});

test.each(["at rest", "beside a writer"])("every change is refused %s", async (where) => {
  const folder = await closedDatabase();
  if (where !== "at rest") await openHere(folder);
  const db = await openHere(folder, { readOnly: true });
  const files = await db.objects("files");
  const changes = [
    db.put("a", 1),
    db.delete("ada"),
    db.batch([{ key: "ada" }]),
    db.increment("n"),
    db.compareAndSet("ada", 1815, 1),
    db.setLifetime("ada", { expiresMs: 1 }),
    db.deleteRange({ prefix: "" }),
    db.allocateIds(1),
    db.transaction((transaction) => transaction.put("a", 1)),
    db.snapshot("tuesday"),
    db.rollback("monday"),
    db.destroySnapshot("monday"),
    db.destroyDataset("cache"),
    db.dataset("cache", { limitBytes: Infinity }),
    db.usage(),
    db.queue("mail"),
    db.lock("a"),
    db.leader("a"),
    files.put("b", Buffer.from("b")),
    files.delete("a.txt"),
  ];

  const codes = await Promise.all(changes.map((change) => change.then(String, (error) => error.code)));

  expect(codes).toEqual(changes.map(() => "ERR_HOLDFAST_READ_ONLY"));
  await expect(db.dataset("new")).rejects.toMatchObject({ code: "ERR_HOLDFAST_DATASET_UNKNOWN" });
});

test("a reader goes on when a writer comes, and sees its writes", async () => {
  const folder = await closedDatabase();
  const db = await openHere(folder, { readOnly: true });
  await db.get("ada");

  await new Program(folder, `await (await open(folder)).put("ada", 1816);`).exit();

  expect([await db.get("ada"), await all(db.scan())]).toEqual([1816, [{ key: "ada", value: 1816 }]]);
});

test("a reader that began at rest can watch", async () => {
  const folder = await closedDatabase();
  const watch = (await openHere(folder, { readOnly: true })).watch();
  await watch.ready;

  await (await openHere(folder)).put("bob", 1);

  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({ key: "bob" });
});

test("a missing database is not made", async () => {
  const folder = await newFolder();

  await expect(openPatiently(folder, { readOnly: true })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_LOCATION",
  });
  await expect(openPatiently(folder, { volume: { cacheBytes: "much" as never } })).rejects.toThrow(
    /cacheBytes/,
  );
  expect(existsSync(folder)).toBe(false);
});

test.skipIf(!MAY_MOUNT)(
  "a folder on a read-only mount is read, also after its writer was killed",
  async () => {
    const folder = await closedDatabase();
    await new Program(
      folder,
      `await (await open(folder)).put("bob", 1); process.kill(process.pid, "SIGKILL");`,
    ).exit();
    const mounting =
      'mount --bind "$2" "$2" && mount -o remount,bind,ro "$2" && exec "$0" --input-type=module -e "$1"';
    const command = ["unshare", "--map-root-user", "--mount", "sh", "-c", mounting, process.execPath];

    const reader = new Program(
      folder,
      `const db = await open(folder, { readOnly: true });
      console.log(String(await db.getMany(["ada", "bob"])));
      console.log(await db.watch().ready.catch(({ code }) => code), await db.get("bob"));`,
      { command },
    );

    expect(await reader.line()).toBe("1815,1");
    // Only the call that needs a member fails.
    expect([await reader.line(), await reader.exit()]).toEqual(["ERR_HOLDFAST_READ_ONLY 1", 0]);
  },
);
