/* `Math.round(-0.2)` is -0, which the default encoding keeps. A program takes it for 0, as `===` does. */
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { clientHere, openHere } from "../stage.ts";

const place = useWorkplace();

const ROUNDED = Math.round(-0.2);

test("a balance that was rounded to zero is a counter, and equals 0, through each kind of handle", async () => {
  const folder = await newFolder();
  const [db, other] = [await openHere(folder), await openHere(folder)];
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const client = await clientHere(volume);
  const limited = await db.dataset("limited", { limitBytes: 1_000_000 });

  for (const items of [db, other, limited, (await volume.dataset()).as(), (await client.dataset()).as()]) {
    await items.batch(["a", "b", "c"].map((key) => ({ key, value: ROUNDED })));
    await items.put("d", { balance: ROUNDED, at: new Date(1) });

    expect(await items.get("a")).toBe(ROUNDED);
    expect(await Promise.all([items.increment("a", 5), items.increment("a", 5)])).toEqual([5, 10]);
    expect(await items.transaction(async (tx) => await tx.increment("b", -5))).toBe(-5);
    expect(await items.compareAndSet("c", 0, 0)).toBe(true);
    expect(await items.compareAndSet("c", ROUNDED, 7)).toBe(true);
    expect(await items.compareAndSet("d", { balance: 0, at: new Date(1) }, 8)).toBe(true);
    expect(await items.getMany(["a", "b", "c", "d"])).toEqual([10, -5, 7, 8]);
  }
});

test("a counter at -0 keeps its lifetime", async () => {
  const db = await openHere(":memory:");
  await db.put("a", ROUNDED, { expiresMs: 3_600_000 });
  const { expiresAtMs } = Object(await db.lifetime("a"));

  expect(await db.increment("a", 5, { withLifetime: true })).toMatchObject({ value: 5, expiresAtMs });
});

test("the commands take a stored -0 for 0", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.batch(["a", "b"].map((key) => ({ key, value: ROUNDED })));

  await place.succeed(["incr", folder, "a", "5"]);
  await place.succeed(["put", folder, "b", "7", "--if-equals", "0"]);

  expect(await db.getMany(["a", "b"])).toEqual([5, 7]);
});
