import { removeMemoryDevice } from "@holdfast/block-device";
import { expect, onTestFinished, test } from "vitest";
import { makeVolume } from "../../src/index.ts";
import { openPatientVolume } from "../patient-volume.ts";
import { clientOf, serve } from "./stage.ts";

const VALUE_BYTES = 16 * 1024 * 1024;

test("concurrent reads of the longest values lose no part of an answer", async () => {
  const url = "memory:remote-long-answers?size=512M";
  await makeVolume(url);
  const volume = await openPatientVolume(url, { pollMaxUs: 0, longValues: true });
  onTestFinished(async () => {
    await volume.close();
    removeMemoryDevice("remote-long-answers");
  });
  const value = Buffer.alloc(VALUE_BYTES, "a long value ");
  await (await volume.dataset()).put("long", value);
  const items = await (await clientOf([await serve(volume)])).dataset();

  const outcomes = await Promise.allSettled(
    Array.from({ length: 8 }, async () => value.equals((await items.get("long")) ?? Buffer.alloc(0))),
  );

  expect(outcomes).toEqual(Array.from({ length: 8 }, () => ({ status: "fulfilled", value: true })));
});
