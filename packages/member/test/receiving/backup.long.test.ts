/* Backups of simulated volumes, while members write, die and take over. */
import { MIB, utf8 } from "@holdfast/environment/internal";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { readBackup } from "../../src/internal.ts";
import { collect, restoredFrom, streamOf } from "./backup-rig.ts";
import * as stories from "./backup-stories.ts";
import { begin, complete, contentOf, pause, play } from "./receive-rig.ts";

async function expectCancelled(call: Promise<unknown>): Promise<void> {
  await expect(call).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
}

test("a restored volume has the datasets, properties, ids, objects and caches of the original", () =>
  play(async ({ world, user }) => {
    const { member } = user;
    await member.createDataset("shop", { properties: { placeholder: true } });
    const orders = await member.createDataset("shop/orders");
    await orders.put("k1", "one");
    await orders.put("k2", "for an hour", { expiresMs: 3_600_000 });
    await orders.put("k3", "with its member", { ephemeral: true });
    await orders.allocateIds(10);
    await orders.setProperties({ readOnly: true, user: { owner: "ada" } });
    await complete(begin(user, 1), { k1: "copied" });
    const files = await member.objects("files");
    const large = world.random.bytes(300_000);
    const infos = [
      await files.put("empty", ""),
      await files.put("large", large, { sha256: true, contentType: "a/b" }),
    ];
    await member.objects("files", { limitBytes: 5 });
    await member.objects("cache", { fetch: false, limitBytes: MIB, maxAgeMs: 1234 });

    const copy = await restoredFrom(world, await collect(member.backup()));

    const varying = { id: expect.any(BigInt), createdMs: expect.any(Number) };
    expect(await copy.datasetInfos()).toEqual(
      (await member.datasetInfos()).map((info) => ({
        ...info,
        ...varying,
        nextId: expect.toSatisfy((id: bigint) =>
          info.isReceiving ? id === info.nextId : id >= info.nextId + 2n ** 35n,
        ),
      })),
    );
    const restored = await copy.dataset("shop/orders");
    expect(await contentOf(restored)).toEqual({ k1: "one", k2: "for an hour" });
    expect((await restored.lifetime("k2"))?.expiresAtMs).toBe((await orders.lifetime("k2"))?.expiresAtMs);
    expect(await contentOf(await copy.dataset("copy"))).toEqual({ k1: "copied" });
    expect([await orders.snapshots(), await restored.snapshots()]).toEqual([[], []]);
    expect(await collect((await copy.objects("files")).list())).toEqual(infos);
    expect(Buffer.compare(await (await copy.objects("files")).read("large"), large)).toBe(0);
    expect(await copy.objectStores()).toMatchObject([{ isCache: true, limitBytes: MIB }, { limitBytes: 5 }]);
    expect(await (await copy.objects("cache")).cacheStatus()).toMatchObject({ maxAgeMs: 1234 });
  }));

test("two restores of one backup do not give the same ids", () =>
  play(async ({ world, user: { member } }) => {
    const backup = await collect(member.backup());
    const firstId = async (): Promise<bigint> =>
      await (await (await restoredFrom(world, backup)).dataset()).allocateIds(1);

    const earlier = await firstId();
    await pause(world, 1000);

    expect(await firstId()).toBeGreaterThanOrEqual(earlier + 1_000_000n);
  }));

test("later appends, replacements, receives and a dropped store do not show, and are not hindered", () =>
  play(async ({ world, server, user }) => {
    const files = await server.member.objects("files");
    for (const name of ["a", "b"]) await files.put(name, "old".repeat(500));
    await complete(begin(server, 1), { k1: "old" });
    const backup = user.member.backup();
    const first = await backup.next();

    await files.append("a", "new");
    await files.put("b", "new");
    await server.member.dropObjectStore("files");
    await complete(begin(server, 2), { k1: "new" });
    const copy = await restoredFrom(world, [first.value ?? new Uint8Array(), ...(await collect(backup))]);

    for (const name of ["a", "b"])
      expect(utf8.decode(await (await copy.objects("files")).read(name))).toBe("old".repeat(500));
    expect(await contentOf(await copy.dataset("copy"))).toEqual({ k1: "old" });
  }));

test.each(["killed", "left by its reader", "cancelled"])(
  "a backup that is %s leaves no snapshot, and keeps no object",
  (how) =>
    play(async ({ world, server, user }) => {
      const [main, files] = [await server.member.dataset(), await server.member.objects("files")];
      await files.put("a", new Uint8Array(9000));
      const left = async (): Promise<number[]> => [
        (await main.snapshots()).length,
        Number((await server.member.status()).objectBlocks),
      ];
      const cancel = new AbortController();
      const backup = user.member.backup({ signal: cancel.signal });
      await backup.next();
      await files.delete("a");
      expect(await left()).not.toContain(0);

      if (how === "killed") {
        await user.member.abandon();
        // This world has no processes whose end the server could see.
        await server.member.fence(user.member.rid, { operator: "test", force: true });
      } else if (how === "cancelled") {
        cancel.abort();
        await expectCancelled(collect(backup));
      } else await backup.return();
      await pause(world, 100);
      while ((await left()).some((count) => count > 0)) await pause(world, 500);

      expect(await left()).toEqual([0, 0]);
    }),
);

test("a backup outlasts its server and its datasets, but fails if its snapshot is destroyed", () =>
  play(async ({ world, server, user: { member } }) => {
    await (await member.createDataset("a")).put("k", "1");
    await (await member.objects("files")).put("a", "text");
    const [lucky, unlucky] = [member.backup(), member.backup()];
    const [first] = [await lucky.next(), await unlucky.next()];

    await server.member.abandon();
    await member.destroyDataset("a");
    await pause(world, 5000);
    const copy = await restoredFrom(world, [first.value ?? new Uint8Array(), ...(await collect(lucky))]);
    const main = await member.dataset();
    for (const { name } of await main.snapshots()) await main.destroySnapshot(name);

    expect(await contentOf(await copy.dataset("a"))).toEqual({ k: "1" });
    await expect(collect(unlucky)).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_DISTURBED" });
  }));

test.each(["ends", "is killed"])(
  "a dataset that is destroyed under a backup is swept when the backup %s",
  (end) =>
    play(async ({ world, server, user: { member } }) => {
      await (await member.createDataset("a")).put("k", "1");
      const backup = member.backup();
      await backup.next();
      await server.member.destroyDataset("a");
      await pause(world, 5000);
      expect(server.host.events).not.toContain("dataset.swept");

      await (end === "ends" ? collect(backup) : member.abandon());
      if (end !== "ends") await server.member.fence(member.rid, { operator: "test", force: true });

      while (!server.host.events.includes("dataset.swept")) await pause(world, 500);
    }),
);

test("a backup is refused if it is cut anywhere, has any byte changed, lacks a frame or goes on", () =>
  play(async ({ user: { member } }) => {
    await (await member.dataset()).put("k", "1");
    await (await member.objects("files")).put("a", "text");
    const frames = await collect(member.backup());
    const whole = Buffer.concat(frames);
    const verify = (pieces: readonly Uint8Array[]): Promise<unknown> =>
      readBackup(streamOf(pieces), undefined, (backup) => backup.read());

    expect(await verify([whole])).toMatchObject({ datasetsCount: 1, objectsCount: 1 });
    for (const pieces of [
      ...Array.from(whole, (_, at) => [whole.subarray(0, at)]),
      ...Array.from(whole, (byte, at) => [Uint8Array.from(whole).with(at, byte ^ 1)]),
      ...frames.map((_, index) => frames.toSpliced(index, 1)),
      [whole, whole],
    ])
      await expect(verify(pieces)).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_DAMAGED" });
  }));

const RULES = [
  ["backup-keeps-objects", "lostUnderWriters"],
  ["backup-logs-objects", "lostUnderWriters"],
  ["backup-lists-again", "lostInNewDatasets"],
  ["restore-withholds-supers", "earlyVolumes"],
] as const;

test("a backup under writers has whole transactions, and each object that an item names (O12)", async () => {
  expect(await stories.lostUnderWriters()).toEqual([]);
});

test("a dataset that is made while a backup begins is not left out", async () => {
  expect(await stories.lostInNewDatasets()).toEqual([]);
});

test("a restore that dies at any write leaves no volume (I9)", async () => {
  expect(await stories.earlyVolumes()).toEqual([]);
});

test("each of these stories fails without its rule", async () => {
  const without = await importMutants<typeof stories>(
    new URL("backup-stories.ts", import.meta.url),
    RULES.map(([rule]) => rule),
  );

  for (const [rule, story] of RULES) expect([rule, await without(rule)[story]()]).not.toEqual([rule, []]);
});
