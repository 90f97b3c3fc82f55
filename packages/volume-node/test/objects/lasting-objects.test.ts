import { randomBytes } from "node:crypto";
import { removeMemoryDevice } from "@holdfast/block-device";
import { expect, onTestFinished, test } from "vitest";
import { makeVolume } from "../../src/index.ts";
import { openLastingObjects } from "../../src/objects/lasting-objects.ts";
import { openPatientVolume } from "../patient-volume.ts";

const URL = "memory:lasting-objects?size=64M";

test("a stream goes on after an eviction, and never with another version", async () => {
  await makeVolume(URL);
  const server = await openPatientVolume(URL);
  const lasting = await openLastingObjects(URL, { listen: false });
  onTestFinished(async () => {
    await lasting.close();
    await server.close();
    removeMemoryDevice("lasting-objects");
  });
  const readerRid = async (): Promise<bigint | undefined> =>
    (await lasting.status()).members.find(({ rid }) => rid !== server.rid)?.rid;
  const store = await lasting.objects("things");
  const bytes = randomBytes(3 << 20);
  await store.put("kept", bytes);
  await store.put("replaced", "old");
  const replaced = await store.open("replaced");
  await store.put("replaced", "new");
  const stream = store.stream("kept", { start: 7 });
  const chunks = [(await stream.next()).value];
  const formerRid = (await readerRid()) ?? 0n;

  await server.fence(formerRid, { force: true, operator: "test" });

  expect(await readerRid()).not.toBe(formerRid);
  for await (const chunk of stream) chunks.push(chunk);
  expect(Buffer.concat(chunks).equals(bytes.subarray(7))).toBe(true);
  await expect(replaced.read(0, new Uint8Array(3))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_OBJECT_GONE",
  });
});
