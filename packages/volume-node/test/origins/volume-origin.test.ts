import { resolve } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { removeMemoryDevice } from "@holdfast/block-device";
import { originSuite, settleByWaiting } from "@holdfast/conformance";
import { makeVolume, openOrigin, type Volume, volumeOrigin } from "../../src/index.ts";
import { openPatientVolume } from "../patient-volume.ts";

const URL = "memory:volume-origin?size=64M";
const { signal } = new AbortController();
let volume: Volume;

beforeAll(async () => {
  await makeVolume(URL);
  volume = await openPatientVolume(URL);
});

afterAll(async () => {
  await volume.close();
  removeMemoryDevice("volume-origin");
});

let storesCount = 0;
originSuite("a store", async () => {
  const store = await volume.objects(`store-${(storesCount += 1)}`);
  return {
    open: () => volumeOrigin(store),
    put: (name, bytes) => store.put(name, bytes),
    remove: (name) => store.delete(name),
    settle: settleByWaiting,
    dispose: async () => {},
  };
});

test("an origin joins its volume by address, and again after an eviction", async () => {
  const origin = openOrigin(`volume:${URL}#late`);
  onTestFinished(() => origin.close?.());
  await expect(origin.describe("a", signal)).rejects.toMatchObject({ code: "ERR_HOLDFAST_ORIGIN_INVALID" });
  const { sha256, version } = await (await volume.objects("late")).put("a", "text", { sha256: true });
  expect(await origin.describe("a", signal)).toMatchObject({ size: 4, sha256, version });

  const other = (await volume.status()).members.find(({ rid }) => rid !== volume.rid);
  await volume.fence(other?.rid ?? 0n, { operator: "test", force: true });

  await expect.poll(() => origin.describe("a", signal)).toMatchObject({ version });
});

test("a store that is dropped and made again is found again", async () => {
  const origin = volumeOrigin(URL, "again");
  onTestFinished(() => origin.close?.());
  await (await volume.objects("again")).put("a", "old");
  await origin.describe("a", signal);

  await volume.dropObjectStore("again");
  await (await volume.objects("again")).put("a", "newer");

  await expect.poll(() => origin.describe("a", signal)).toMatchObject({ size: 5 });
});

test("the address is absolute, and a host without that volume leaves the work to others", async () => {
  const origin = openOrigin(volumeOrigin("no#such.hf", "a#b").address ?? "");

  expect(origin.address).toBe(`volume:${resolve("no#such.hf")}#a%23b`);
  await expect(origin.describe("a", signal)).rejects.toMatchObject({ code: "ERR_HOLDFAST_ORIGIN_DENIED" });
});
