/* What a program has written comes through `export` and `import` unchanged. */
import { readFile } from "node:fs/promises";
import { inspect } from "node:util";
import { all, openHere } from "@holdfast/database/test/stage";
import { SeededRandom } from "@holdfast/memory-ports";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const SEED = Number(process.env["SEED"] ?? 1);
const TEXTS = [
  "",
  "1.10",
  "1234567890123456789",
  "null",
  '"a"',
  "{}",
  " ",
  "\r\n",
  "\0",
  "\uFEFF",
  "\u2028",
  "ä😀",
  "base64:",
  "\\",
];

/** Names of fields that paths and objects treat specially. */
const NAMES = [
  "a.b",
  "a/b",
  "~0",
  "~1",
  "~ud800",
  "\ud800",
  "0",
  "__proto__",
  "toJSON",
  "constructor",
  "holdfast:types",
];

const place = useWorkplace();

function makersOf(random: SeededRandom) {
  const below = (count: number): number => random.u32() % count;
  const some = <T>(make: () => T): T[] => Array.from({ length: below(4) }, make);
  const oneOf = (...makers: (() => unknown)[]): unknown => makers[below(makers.length)]?.();
  const text = (): string => some(() => TEXTS[below(TEXTS.length)]).join("");
  const bytes = (): Uint8Array =>
    Uint8Array.of(...(below(2) === 0 ? [0xc1] : []), ...random.bytes(below(12)));
  const containers = (make: () => unknown) => [
    () => some(make),
    () => Object.fromEntries(some(() => [oneOf(text, () => NAMES[below(NAMES.length)]), make()])),
  ];
  const json = (): unknown =>
    oneOf(
      text,
      () => null,
      () => below(2) === 0,
      () => below(1000),
      () => random.u32() * 10 ** (below(400) - 200),
      ...containers(json),
    );
  const structured = (): unknown =>
    oneOf(
      json,
      bytes,
      () => Buffer.from(bytes()),
      () => new Date(random.u32()),
      () => -random.u64(),
      () => new Date((below(2) === 0 ? 1 : -1) * random.u32() * 2_000_000),
      () => [Number.NaN, -0, Infinity, -Infinity, /a\n/giu, /[/]\//, new RegExp(""), "\udc00"][below(8)],
      () => [undefined, null],
      () => Uint8Array.from(bytes()).buffer,
      () => new DataView(Uint8Array.from(bytes()).buffer),
      () => BigInt64Array.from(some(() => random.u64())),
      () => Float32Array.of(-0, Number.NaN, below(99) / 7),
      () => Int16Array.from(some(() => random.u32())),
      () => Float64Array.from(some(() => below(99) / 7)),
      () => new Set(some(structured)),
      () => new Map(some(() => [structured(), structured()])),
      ...containers(structured),
    );
  return { text, bytes, json, structured };
}

/** Unlike `toEqual`, this tells apart a Buffer and other bytes, and the orders of a map. */
function exactly(items: readonly { key: string; value: unknown }[]): string[] {
  const whole = { depth: Infinity, maxArrayLength: Infinity, maxStringLength: Infinity };
  return items.map(({ key, value }) => inspect([key, value], whole));
}

test(`after export and import, a collection has the records that it had (seed ${SEED})`, async () => {
  const { structured } = makersOf(new SeededRandom(SEED));
  const items = Array.from({ length: 300 }, (_, index) => ({
    key: `${1000 + index}`,
    value: { part: structured() },
  }));
  const folder = await newFolder();
  const db = await openHere(folder);
  await (await db.collection("source")).batch(items);

  await place.succeed(["export", folder, "records.jsonl", "--collection", "source"]);
  await place.succeed(["import", folder, "records.jsonl", "--collection", "copy"]);

  expect(exactly(await all((await db.collection("copy")).scan()))).toEqual(exactly(items));
});

test.each(["json", "structured", "text", "bytes"] as const)(
  `after export and import, a program reads the %s values that it wrote (seed ${SEED})`,
  async (encoding) => {
    const makers = makersOf(new SeededRandom(SEED));
    const items = Array.from({ length: 300 }, (_, index) => ({
      key: `${1000 + index}${makers.text()}`,
      value: makers[encoding](),
    }));
    const [source, target, file] = [await newFolder(), await newFolder(), `${encoding}.jsonl`];
    const db = await openHere(source, { encoding });
    await db.batch(items);
    const firstId = await db.allocateIds(300);
    await db.close();

    await place.succeed(["export", source, file]);
    await place.succeed(["init", target]);
    const hasBase64 = (await readFile(place.path(file), "utf8")).includes('"encoding":"base64"');
    expect(hasBase64).toBe(encoding === "bytes");

    // The source has recorded its encoding, and the target has not.
    for (const folder of [target, source]) {
      const { code, stdout, stderr } = await place.run(["import", folder, file, "--json"]);
      expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
      expect(JSON.parse(stdout)).toMatchObject({
        records: 300,
        replacedItems: 0,
      });
      const copy = await openHere(folder, { encoding });
      expect(exactly(await all(copy.scan()))).toEqual(exactly(items));
      expect(await copy.allocateIds(1)).toBe(firstId + 300n);
    }
  },
);
