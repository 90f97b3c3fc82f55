/* Level records its encoding, so that a handle without options does not misread its values. */
import { jsonValue, runs, SEED, shown, wellFormedText } from "@holdfast/values/test/arbitraries";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { HoldfastLevel, HoldfastLevelOptions } from "../src/index.ts";
import { closing, newVolume, patientLevel } from "./rig.ts";

type Level = HoldfastLevel<string, unknown>;

const JSON_VALUES = { valueEncoding: "json" };

async function newStage(options?: HoldfastLevelOptions<string>) {
  const { url, volume } = await newVolume();
  const read = async (key: string): Promise<unknown> => await (await volume.dataset()).as().get(key);
  return { level: closing(patientLevel<string, unknown>(url, options)), volume, read };
}

test.each([
  [undefined, "1.10"],
  ["json", { version: 1.1 }],
  ["view", Uint8Array.of(0x31)],
])("a value that Level has stored as %s is not read as another type", async (valueEncoding, value) => {
  const { level, read } = await newStage({ valueEncoding });
  await level.del("version");

  await level.put("version", value);

  expect(await read("version")).toEqual(value);
});

test.each<[string, (level: Level) => Promise<void>, string, unknown]>([
  ["a batch", (level) => level.batch([{ type: "put", key: "a", value: "1.10" }]), "a", "1.10"],
  ["a sublevel of JSON", (level) => level.sublevel<string, number>("s", JSON_VALUES).put("a", 1), "!s!a", 1],
  [
    "a sublevel of text in one of JSON",
    (level) => level.sublevel("s", JSON_VALUES).sublevel("t").put("a", "1.10"),
    "!s!!t!a",
    "1.10",
  ],
  [
    "a call with bytes",
    (level) => level.put("a", Uint8Array.of(0x31), { valueEncoding: "view" }),
    "a",
    Uint8Array.of(0x31),
  ],
])("the first write records the encoding if it is %s", async (_, write, key, value) => {
  const { level, read } = await newStage();

  await write(level);

  expect(await read(key)).toEqual(value);
});

test("the values of a program's own encoding are not read without a codec", async () => {
  const valueEncoding = { name: "cents", format: "utf8" as const, encode: String, decode: Number };
  const { level, read } = await newStage({ valueEncoding });

  await level.put("price", 110);

  await expect(read("price")).rejects.toMatchObject({ code: "mistake.encoding" });
});

test("one write of Level without options does not turn the numbers of a dataset into text", async () => {
  const { level, volume, read } = await newStage();
  await (await volume.dataset()).put("count", "5");

  await level.put("other", "6");

  expect(await read("count")).toBe(5);
});

test("an import records only an encoding that the program has named", async () => {
  const [source, named, unnamed] = [
    await newStage(),
    await newStage({ valueEncoding: "utf8" }),
    await newStage(),
  ];
  await source.level.put("version", "1.10");

  await Promise.all([named.level.import(source.level), unnamed.level.import(source.level)]);

  expect(await named.read("version")).toBe("1.10");
  expect((await (await unnamed.volume.dataset()).info()).user).toEqual({});
});

test.for([
  ["utf8", wellFormedText],
  ["json", jsonValue.filter((value) => value !== null)],
  ["view", fc.uint8Array()],
] as const)(
  `Level and a handle without options read each value that was stored as %s (seed ${SEED})`,
  async ([valueEncoding, values]) => {
    const { level, read } = await newStage({ valueEncoding });

    const property = fc.property(values, async (value: unknown) => {
      await level.put("a", value);
      for (const found of [await level.get("a"), await read("a")])
        expect(shown(found instanceof Uint8Array ? Uint8Array.from(found) : found)).toBe(shown(value));
    });

    await fc.assert(property, runs(60));
  },
);
