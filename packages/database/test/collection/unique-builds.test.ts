/* A build of several steps writes unique entries without reading them, and finds duplicates by counting. */
import { join } from "node:path";
import { ScanExpiredError } from "@holdfast/item-store";
import { importMutants } from "@holdfast/mutants";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { openPatiently } from "../stage.ts";
import * as subject from "./unique-builds.ts";
import { manyUsers } from "./users.ts";

type Subject = typeof subject;

const EMAIL = { email: { fields: ["email"], unique: true } };
const TWIN = { key: "twin", value: { email: "0@example.org" } };

async function unindexed({ collectionIn }: Subject, ...others: readonly { key: string; value: unknown }[]) {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  const users = collectionIn(await volume.createDataset("users"));
  await users.write([...manyUsers(100), ...others]);
  return users;
}

test("a build reads no entry of a unique index over distinct values", async () => {
  const users = await unindexed(subject);

  await users.build(EMAIL);

  expect(users.readEntries).toEqual([]);
  expect(await users.check()).toMatchObject({ entriesCount: 100, problemsCount: 0 });
  expect(await users.positions()).toBe(0);
});

test("a record that an earlier release stored without an entry, behind an array, is reported and can be replaced", async () => {
  const [users, indexes] = [await unindexed(subject), { sku: { fields: ["items.sku"] } }];
  const [value, refusal] = [{ items: [{ sku: "tea" }] }, { code: "ERR_HOLDFAST_NOT_INDEXABLE" }];
  await users.build(indexes);
  await users.dataset.put("r0", JSON.stringify(value));

  await expect(users.checkSample(indexes)).rejects.toMatchObject(refusal);
  await expect(users.write([{ key: "0", value }])).rejects.toMatchObject(refusal);
  expect(await users.check()).toMatchObject({ problems: [{ index: "sku", key: "0", kind: "invalid" }] });
  await users.write([{ key: "0", value: { items: { sku: "tea" } } }]);

  await users.checkSample(indexes);
  expect(await users.check()).toMatchObject({ entriesCount: 1, problemsCount: 0 });
});

test.for([
  { name: "lacks the field", change: { key: "00050", value: {} }, entriesCount: 99 },
  { name: "expires", change: { key: "00050", value: { email: "e" }, expiresMs: 1e6 }, entriesCount: 100 },
])("an index is complete if a record $name", async ({ change, entriesCount }) => {
  const users = await unindexed(subject, change);

  await users.build(EMAIL);

  expect(await users.check()).toMatchObject({ entriesCount, problemsCount: 0 });
  expect(await users.positions()).toBe(0);
});

test.for(["00000", "00020"])(
  "the progress does not fall after a restart if %s lacks the field",
  async (key) => {
    const users = await unindexed(subject, { key, value: {} });
    const before = await users.buildUpTo(Number(key) + 1, EMAIL);

    const after = await users.buildUpTo(1, EMAIL);

    expect(Math.min(...after)).toBeGreaterThanOrEqual(Math.max(...before));
  },
);

test("a record keeps its entry if its duplicate is deleted during the build", async () => {
  const users = await unindexed(subject, { ...TWIN, key: "00020" });
  await users.buildUpTo(21, EMAIL);
  await users.write([{ key: "00020" }]);

  await users.build(EMAIL);

  expect(await users.check()).toMatchObject({ entriesCount: 99, problemsCount: 0 });
});

test("the count of a build does not fill the caches with all records", async () => {
  const [users, counts] = [await unindexed(subject), [] as number[]];
  users.duringCount(async () => counts.push(users.holds.count));

  await users.build(EMAIL);

  expect([...counts, users.holds.count]).toEqual([1, 0]);
});

test("a build ends although its count has expired on a full volume", async () => {
  const users = await unindexed(subject);
  users.duringCount(() => Promise.reject(new ScanExpiredError()));

  await users.build(EMAIL);

  expect(users.readEntries).toHaveLength(100);
  expect(await users.check()).toMatchObject({ entriesCount: 100, problemsCount: 0 });
});

/** Each ends with a build that must find a duplicate. By the rule that it needs. */
const DUPLICATES: Record<string, (own: Subject) => Promise<void>> = {
  async "build-counts"(own) {
    const users = await unindexed(own);
    await users.buildUpTo(1, EMAIL);
    await users.write([{ key: "00000", value: { email: "99@example.org" } }]);
    await users.build(EMAIL);
  },
  async "build-counts-no-elements"(own) {
    const users = await unindexed(own, TWIN, { key: "two", value: { email: ["a", "b"] } });
    await users.build({ email: { fields: [{ path: "email", each: true }], unique: true } });
  },
  async "build-counts-these-items"(own) {
    const users = await unindexed(own, TWIN);
    await users.buildUpTo(1, EMAIL);
    await users.dataset.snapshot("half");
    await users.write([{ key: TWIN.key }]);
    users.duringCount(() => users.dataset.rollback("half"));
    await users.build(EMAIL);
  },
  async "build-yields-to-checked"(own) {
    const users = await unindexed(own, TWIN);
    await users.buildUpTo(1, EMAIL);
    await users.checkAsRelease4("00000");
    await users.build(EMAIL);
  },
};

test.for(Object.entries(DUPLICATES))("a duplicate fails the build (%s)", async ([, play]) => {
  await expect(play(subject)).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_UNIQUE" });
});

describe("a mutant", { tags: "long" }, () => {
  let mutants: Promise<(rule: string) => Subject> | undefined;

  test.for(Object.entries(DUPLICATES))("%s accepts the duplicate", async ([rule, play]) => {
    mutants ??= importMutants<Subject>(new URL("unique-builds.ts", import.meta.url), Object.keys(DUPLICATES));

    await expect(play((await mutants)(rule))).resolves.toBeUndefined();
  });
});
