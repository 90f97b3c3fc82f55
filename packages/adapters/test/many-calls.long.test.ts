/* Twice as many calls through a framework as a heap of 256 MiB allows. The program learns of it, and its process lives. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { imported } from "./stage.ts";

const FULL = "ERR_HOLDFAST_COMMIT_QUEUE_FULL";

const START = `const { createKeyv, KeyvHoldfast } = ${imported("holdfast/keyv")};
  const { Keyv } = ${imported("keyv")};
  const { Keyv: Keyv5 } = ${imported("keyv-5")};
  const range = (length, itemOf) => Array.from({ length }, (_, index) => itemOf("row/" + index));
  const all = async (length, call) => await Promise.all(range(length, call));
  const codeOf = (outcome) => outcome.then(() => "no error", (error) => error.code);`;

async function outcomeOf(text: string): Promise<Record<string, unknown>> {
  const program = new Program(
    await newFolder(),
    `${START}\nconsole.log(JSON.stringify(await (async () => { ${text} })()));`,
    { env: { NODE_OPTIONS: "--max-old-space-size=256" } },
  );
  const line = await program.line();
  expect(await program.exit()).toBe(0);
  return JSON.parse(String(line));
}

// oxfmt-ignore
test.for([
  ["sets of createKeyv", 52_000, 25_000, "createKeyv(folder); await keyv.get('a')", "1"],
  ["sets of createKeyv during the opening", 52_000, 25_000, "createKeyv(folder)", "1"],
  ["sets of long values", 2000, 500, "createKeyv(folder)", "text"],
  ["sets of a program's own Keyv 5", 69_000, 33_000, "new Keyv5(new KeyvHoldfast(folder)); await keyv.get('a')", "1"],
] as const)("twice the limit of %s: each is stored or reported", async ([, count, leastCount, keyv, value]) => {
  const { codes, setCount, storedCount } = await outcomeOf(`const keyv = ${keyv};
    const [codes, text] = [new Set(), "x".repeat(200_000)];
    keyv.on("error", ({ code }) => codes.add(code));
    const { length: setCount } = (await all(${count}, (key) => keyv.set(key, ${value}))).filter(Boolean);
    return { codes: [...codes], setCount, storedCount: await (await (await open(folder)).dataset("keyv", { encoding: "json" })).count() };`);

  expect(codes).toEqual([FULL]);
  expect(setCount).toBeGreaterThan(leastCount);
  expect(storedCount).toBe(setCount);
});

test("a setMany beyond the limit stores nothing, and does not fail the calls beside it", async () => {
  const outcome = await outcomeOf(`const keyv = createKeyv(folder);
    const entries = range(52_000, (key) => ({ key, value: 1 }));
    const [refused, results] = [codeOf(keyv.setMany(entries)), await keyv.setMany(entries.slice(1, 5001))];
    return { code: await refused, setCount: results.filter(Boolean).length, hasFirst: await keyv.has("row/0") };`);

  expect(outcome).toEqual({ code: FULL, setCount: 5000, hasFirst: false });
});

test.for(["createKeyv(folder)", "new Keyv5(new KeyvHoldfast(folder), { useKeyPrefix: false })"])(
  "a refused get of %s does not pass for a miss",
  async (keyv) => {
    const { missesCount, errorsCount } = await outcomeOf(`const writer = ${keyv};
      const entries = range(52_000, (key) => ({ key, value: 1 }));
      while (entries.length > 0) await writer.setMany(entries.splice(0, 2000));
      await writer.disconnect();
      const keyv = ${keyv};
      let errorsCount = 0;
      keyv.on("error", () => (errorsCount += 1));
      const values = await all(52_000, (key) => keyv.get(key));
      return { missesCount: values.filter((value) => value !== 1).length, errorsCount };`);

    expect(missesCount).toBeGreaterThan(0);
    expect(errorsCount).toBe(missesCount);
  },
);

test("an entry of many small objects above the limit does not end the process", async () => {
  const outcome = await outcomeOf(`const [keyv, errors] = [createKeyv(folder), []];
    keyv.on("error", ({ code }) => errors.push(code));
    return { isSet: await keyv.set("a", range(320_000, () => ({ name: "name of the user", city: "Amsterdam", isKnown: true }))), errors };`);

  expect(outcome).toEqual({ isSet: false, errors: ["ERR_HOLDFAST_VALUE_TOO_LONG"] });
});

test("an entry far above the limit in a setMany does not end the process, and the others are stored", async () => {
  const outcome = await outcomeOf(`const [keyv, errors] = [createKeyv(folder), []];
    keyv.on("error", ({ code }) => errors.push(code));
    const entries = [1, Array(2500).fill("x".repeat(200_000)), 3].map((value, index) => ({ key: "row/" + index, value }));
    return { results: await keyv.setMany(entries), errors, stored: await keyv.get(range(3, String)) };`);

  expect(outcome).toEqual({
    results: [true, false, true],
    errors: ["ERR_HOLDFAST_VALUE_TOO_LONG"],
    stored: [1, null, 3],
  });
});

test("twice the limit of calls of a store that is still opening does not end the process", async () => {
  const outcome = await outcomeOf(`const driver = ${imported("holdfast/unstorage")}.holdfastDriver(folder);
    const codes = await all(104_000, (key) => codeOf(driver.hasItem(key)));
    return { codes: [...new Set(codes)] };`);

  expect(outcome).toEqual({ codes: ["no error", FULL] });
});
