/* Far more calls through a framework than a small heap could hold. The program learns of it, and its process lives. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { imported } from "./stage.ts";

const FULL = "ERR_HOLDFAST_COMMIT_QUEUE_FULL";

const START = `const { createKeyv, KeyvHoldfast } = ${imported("holdfast/keyv")};
  const { Keyv } = ${imported("keyv")};
  const range = (length, itemOf) => Array.from({ length }, (_, index) => itemOf("row/" + index));
  const all = async (length, call) => await Promise.all(range(length, call));
  const codeOf = (outcome) => outcome.then(() => "no error", (error) => error.code);`;

async function outcomeOf(text: string): Promise<Record<string, unknown>> {
  const program = new Program(
    await newFolder(),
    `${START}\nconsole.log(JSON.stringify(await (async () => { ${text} })()));`,
    {
      env: { NODE_OPTIONS: "--max-old-space-size=128" },
    },
  );
  const line = await program.line();
  expect(await program.exit()).toBe(0);
  return JSON.parse(String(line));
}

test.for([
  ["sets", "await keyv.get('a')", "keyv.set(key, { key })"],
  ["sets during the opening", "", "keyv.set(key, { key })"],
  ["sets of long values", "const value = Buffer.alloc(200_000)", "keyv.set(key, value)"],
  ["sets of many numbers", "const value = range(2000, () => 1 / 7)", "keyv.set(key, value)"],
  ["gets", "await keyv.get('a')", "keyv.get(key)"],
] as const)("400,000 %s of createKeyv at once do not end the process", async ([, before, call]) => {
  const outcome = await outcomeOf(`const keyv = createKeyv(folder);
    ${before};
    const code = await codeOf(all(400_000, (key) => ${call}));
    await keyv.disconnect();
    return { code, isSet: await createKeyv(folder).set("a", 1) };`);

  expect(outcome).toEqual({ code: FULL, isSet: true });
});

test("the sets that a loop of Keyv gets accepted leave a part of the heap for their commits", async () => {
  const { acceptedCount } = await outcomeOf(`const keyv = createKeyv(folder);
    await keyv.get("a");
    const results = await all(19_500, (key) => keyv.set(key, { key }));
    return { acceptedCount: results.filter(Boolean).length };`);

  // A pending set takes 4.3 KB, and pending calls get 5/8 of the 110 MiB that are free: about 16,000 sets.
  // Near 22,000 calls, the loop itself gets an exception.
  expect(acceptedCount).toBeGreaterThan(10_000);
  expect(acceptedCount).toBeLessThan(19_000);
});

test("a setMany that the heap cannot hold stores nothing, and a smaller one may follow at once", async () => {
  const outcome = await outcomeOf(`const keyv = createKeyv(folder);
    const entries = range(200_000, (key) => ({ key, value: 1 }));
    try {
      return await keyv.setMany(entries);
    } catch ({ code }) {
      const results = await keyv.setMany(entries.slice(1, 5001));
      return { code, setCount: results.filter(Boolean).length, hasFirst: await keyv.has("row/0") };
    }`);

  expect(outcome).toEqual({ code: FULL, setCount: 5000, hasFirst: false });
});

test("a refused setMany does not fail the calls beside it", async () => {
  const outcome = await outcomeOf(`const keyv = createKeyv(folder);
    const refused = codeOf(keyv.setMany(range(200_000, (key) => ({ key, value: 1 }))));
    return { isSet: await keyv.set("a", 1), code: await refused };`);

  expect(outcome).toEqual({ isSet: true, code: FULL });
});

test("a refused get does not pass for a miss", async () => {
  const { missesCount, errorsCount } = await outcomeOf(`const writer = createKeyv(folder);
    const entries = range(22_000, (key) => ({ key, value: 1 }));
    while (entries.length > 0) await writer.setMany(entries.splice(0, 2000));
    await writer.disconnect();
    const keyv = new Keyv(new KeyvHoldfast(folder));
    let errorsCount = 0;
    keyv.on("error", () => (errorsCount += 1));
    const values = await all(22_000, (key) => keyv.get(key));
    return { missesCount: values.filter((value) => value !== 1).length, errorsCount };`);

  expect(missesCount).toBeGreaterThan(0);
  expect(errorsCount).toBe(missesCount);
});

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

test("a hasMany of 300,000 keys does not end the process", async () => {
  const outcome = await outcomeOf(`const keyv = createKeyv(folder);
    await keyv.get("a");
    return { code: await codeOf(keyv.hasMany(range(300_000, String))) };`);

  expect(outcome).toEqual({ code: FULL });
});

test.for([
  ["sets", "await keyv.get('a')"],
  ["sets during the opening", ""],
] as const)("of 50,000 %s of a program's own Keyv, each is stored or reported", async ([, before]) => {
  const { errors, setCount, storedCount } = await outcomeOf(`const store = new KeyvHoldfast(folder);
    const [keyv, errors] = [new Keyv(store), new Set()];
    keyv.on("error", ({ code }) => errors.add(code));
    ${before};
    const { length: setCount } = (await all(50_000, (key) => keyv.set(key, 1))).filter(Boolean);
    return { errors: [...errors], setCount, storedCount: (await Array.fromAsync(store.iterator())).length };`);

  expect(errors).toEqual([FULL]);
  expect(setCount).toBeGreaterThan(2000);
  expect(storedCount).toBe(setCount);
});

test("a setMany of 80,000 entries of a program's own Keyv does not end the process", async () => {
  const outcome = await outcomeOf(`const [keyv, errors] = [new Keyv(new KeyvHoldfast(folder)), []];
    keyv.on("error", ({ code }) => errors.push(code));
    const results = await keyv.setMany(range(80_000, (key) => ({ key, value: 1 })));
    return { errors, isAnySet: results.includes(true), hasFirst: await keyv.has("row/0") };`);

  expect(outcome).toEqual({ errors: [FULL], isAnySet: false, hasFirst: false });
});

test("100,000 calls of a store that is still opening do not end the process", async () => {
  const outcome = await outcomeOf(`const driver = ${imported("holdfast/unstorage")}.holdfastDriver(folder);
    const codes = await all(100_000, (key) => codeOf(driver.hasItem(key)));
    return { codes: [...new Set(codes)] };`);

  expect(outcome).toEqual({ codes: ["no error", FULL] });
});
