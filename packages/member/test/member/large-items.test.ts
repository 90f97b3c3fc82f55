import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import type { Dataset, ScanOptions } from "../../src/index.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

const SITE = "https://example.org/a/long/path/";
const KEYS = [
  ...[20, 21, 22].map((length) => SITE.slice(0, length)),
  ...["", "\0", "a", "a/1", "a/2", "b"].map((rest) => SITE + rest),
  ...["y", "z"].map((last) => SITE.padEnd(1023, "x") + last),
];

async function keysOf(data: Dataset, options: ScanOptions): Promise<unknown[]> {
  const keys = [];
  for await (const { key } of data.scan(options)) keys.push(textOf(key));
  return keys;
}

test.each(["memory", "segments", "the journal of a dead member"])(
  "keys of up to 1,024 bytes are found in %s, also by prefixes and bounds in both directions",
  async (source) => {
    const world = await MemberWorld.format();
    const server = await world.open();
    const writer = await world.open();
    const written = await world.finish(writer.member.dataset());
    const gone = `${SITE}a/gone`;
    await world.finish(written.batch([gone, ...KEYS].toReversed().map((key) => ({ key, value: key }))));
    await world.finish(written.transaction(async (transaction) => transaction.delete(gone)));
    if (source.includes("dead")) writer.host.kill();
    const data = source === "memory" ? written : await world.finish(server.member.dataset());

    expect(await world.finish(data.get(gone))).toBeUndefined();
    for (const [index, key] of KEYS.entries()) {
      expect(textOf(await world.finish(data.get(key)))).toBe(key);
      for (const [options, expected] of [
        [{ prefix: key }, KEYS.filter((other) => other.startsWith(key))],
        [{ from: key }, KEYS.slice(index)],
        [{ to: key }, KEYS.slice(0, index + 1)],
      ] as const) {
        expect(await world.finish(keysOf(data, options))).toEqual(expected);
        expect(await world.finish(keysOf(data, { ...options, reverse: true }))).toEqual(
          expected.toReversed(),
        );
      }
    }
  },
);

test("a value of 1 MiB under the longest key survives its writer on a volume of 256 MiB", async () => {
  const world = await MemberWorld.format({ sizeBytes: 256 * MIB });
  const server = await world.open();
  const writer = await world.open();
  const [key, value] = ["k".repeat(1024), "0123456789abcdef".repeat(MIB / 16)];

  await world.finish((await world.finish(writer.member.dataset())).put(key, value));
  writer.host.kill();

  const found = await world.finish((await world.finish(server.member.dataset())).get(key));
  expect(textOf(found) === value).toBe(true);
});

test("a small volume refuses a long value with its own limit and the remedy, and takes one of that limit", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const { member } = await world.open();
  const data = await world.finish(member.dataset());

  for (const lengthBytes of [102_401, MIB])
    await expect(world.finish(data.put("k", new Uint8Array(lengthBytes)))).rejects.toThrow(
      `a value has at most 102400 bytes on this volume, this one has ${lengthBytes}: volumes of 256 MiB or more take values of 1 MiB`,
    );
  const inTransaction = data.transaction(async (transaction) =>
    transaction.put("k", new Uint8Array(102_401)),
  );
  await expect(world.finish(inTransaction)).rejects.toMatchObject({ code: "ERR_HOLDFAST_VALUE_TOO_LONG" });
  await world.finish(data.put("k", new Uint8Array(102_400)));

  expect((await world.finish(data.get("k")))?.length).toBe(102_400);
});

test("a volume that fills up with its longest values refuses the next one, and keeps the others when their writer dies", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  const server = await world.open();
  const writer = await world.open();
  const data = await world.finish(writer.member.dataset());
  let count = 0;
  const fill = async (): Promise<void> => {
    for (; ; count += 1) await world.finish(data.put(`k${1000 + count}`, new Uint8Array(208_896)));
  };

  await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  writer.host.kill();

  expect(count).toBeGreaterThan(40);
  expect(await world.finish(keysOf(await world.finish(server.member.dataset()), {}))).toHaveLength(count);
});
