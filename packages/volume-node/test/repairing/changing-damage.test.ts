/* A repair whose later reads find other damage than its check. */
import { open, readFile } from "node:fs/promises";
import { MIB } from "@holdfast/environment/internal";
import { useWorkplace } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, test } from "vitest";
import type { Member } from "@holdfast/member";
import { checkVolume } from "../../src/index.ts";
import { openByPlan, repairVolume } from "../../src/index.ts";
import { openPatientVolume } from "../patient-volume.ts";

const place = useWorkplace();
const KEYS = Array.from({ length: 300 }, (_, index) => `k${100 + index}`);

/** Damages the value of a key, or mends it again. */
async function flip(url: string, key: string): Promise<void> {
  const bytes = await readFile(url);
  await using file = await open(url, "r+");
  for (let at = bytes.indexOf(`${key}>`); at >= 0; at = bytes.indexOf(`${key}>`, at + 1))
    await file.write(Uint8Array.of(bytes.readUInt8(at - 1) ^ 1), 0, 1, at - 1);
}

test.each([
  ["outside the named range", ["k150"], ["k150", "k250"]],
  ["between two named blocks", ["k150", "k350"], ["k250"]],
])("a repair discards nothing if reads fail for a while %s", async (what, before, after) => {
  const url = await place.volume(`${what}.hf`, BigInt(32 * MIB));
  {
    await using writer = await openPatientVolume(url);
    await (await writer.dataset()).batch(KEYS.map((key) => ({ key, value: `<${key}>`.padEnd(100) })));
  }
  for (const key of before) await flip(url, key);
  const checked = await checkVolume(url);
  for (const key of after) await flip(url, key);
  const joined = Promise.withResolvers<Member>();
  await using volume = await openByPlan(
    url,
    { ...timeOptions() },
    { onMember: (member) => joined.resolve(member) },
  );

  const report = await repairVolume({ member: await joined.promise, check: async () => checked }, {});
  for (const key of [...before, ...after]) await flip(url, key);

  expect(report).toMatchObject({ isSound: false, items: [], remaining: [{ part: "segment" }] });
  expect(await (await volume.member.dataset()).count()).toBe(KEYS.length);
});
