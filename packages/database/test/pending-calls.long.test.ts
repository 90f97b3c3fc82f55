/* Far more calls at once than a small heap could hold if all of them ran. Each call takes effect or is refused, and the process lives. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

/** Defines `flood`, which makes all calls in one loop. It counts those that succeed, and lists the different errors. */
const FLOOD = `async function flood(count, call) {
  const errors = new Set();
  let [doneCount, leftCount] = [0, count];
  const { promise, resolve } = Promise.withResolvers();
  const ended = () => (leftCount -= 1) === 0 && resolve();
  const done = () => ((doneCount += 1), ended());
  const failed = (error) => (errors.add(error.code + ": " + error.message.replace(/\\d+/g, "N")), ended());
  for (let index = 0; index < count; index += 1)
    try {
      call("row/" + index, index).then(done, failed);
    } catch (error) {
      failed(error);
    }
  await promise;
  return { doneCount, errors: [...errors] };
}`;

const REFUSAL =
  "ERR_HOLDFAST_COMMIT_QUEUE_FULL: pending calls take about N bytes of the JavaScript heap, but at most N are allowed: await calls before you make more";

/** For the tables of calls, whose time grows with the heap. In a smaller one, a fixed reserve would hide a charge that is too low. */
const SMALL_MIB = 80;

async function outcomeOf(heapMib: number, text: string): Promise<Record<string, unknown>> {
  const program = new Program(await newFolder(), `${FLOOD}\n${text}`, {
    env: { NODE_OPTIONS: `--max-old-space-size=${heapMib}` },
  });
  const line = await program.line();
  expect(await program.exit()).toBe(0);
  return JSON.parse(String(line));
}

const LEVEL = `new (await import(${JSON.stringify(new URL("level.js", HOLDFAST))})).HoldfastLevel(folder); await it.open()`;

// oxfmt-ignore
const WRITES: readonly (readonly [calls: string, handle: string, call: string, stored: string])[] = [
  ["puts of texts", "db", "it.put(key, { key, text })", "it.count()"],
  ["batches", "db", "it.batch(Array.from({ length: 10 }, (_, part) => ({ key: key + '/' + part, value: 1 })))", "it.count().then((count) => count / 10)"],
  ["increments", "db", "it.increment(key)", "it.count()"],
  ["conditional writes", "db", "it.compareAndSet(key, undefined, 1)", "it.count()"],
  ["transactions", "db", "it.transaction(async (tx) => tx.put(key, (await tx.get(key)) ?? 1))", "it.count()"],
  ["allocations of ids", "db", "it.allocateIds(1)", "it.allocateIds(1).then((id) => Number(id) - 1)"],
  ["puts of records", "db.collection('posts')", "it.put(key, { index })", "it.count()"],
  ["updates of records", "db.collection('posts')", "it.update(key, () => ({ index }), { initial: {} })", "it.count()"],
  ["jobs", "db.queue('mail')", "it.add({ key, text })", "it.counts().then(({ waiting }) => waiting)"],
  ["puts of objects", "db.objects('files')", "it.put(key, 'a')", "Array.fromAsync(it.list()).then(({ length }) => length)"],
  ["puts of Level", LEVEL, "it.put(key, 'a')", "it.keys().all().then(({ length }) => length)"],
];

test.for(WRITES)("30,000 %s at once do not end the process", async ([, handle, call, stored]) => {
  const { doneCount, errors, storedCount } = await outcomeOf(
    SMALL_MIB,
    `const db = await open(folder);
    const text = "語".repeat(1000);
    const it = await ${handle};
    const outcome = await flood(30_000, (key, index) => ${call});
    console.log(JSON.stringify({ ...outcome, storedCount: await ${stored} }));`,
  );

  expect(errors).toEqual([REFUSAL]);
  expect(doneCount).toBeGreaterThan(1000);
  expect(storedCount).toBe(doneCount);
});

const ROWS = `const writer = await open(folder);
  for (let from = 0; from < 40_000; from += 5000)
    await writer.batch(Array.from({ length: 5000 }, (_, index) => ({ key: "row/" + (from + index), value: from + index })));
  await writer.close();
  const db = await open(folder, { volume: { usesPageCache: false } });`;

test("40,000 gets that wait for the disk do not end the process, and keep their place among writes", async () => {
  const outcome = await outcomeOf(
    256,
    `${ROWS}
    let sum = 0;
    const before = db.put("row/39998", 0);
    const gets = flood(40_000, (key) => db.get(key).then((value) => (sum += value)));
    await Promise.all([before, gets, db.put("row/39999", 0)]);
    console.log(JSON.stringify({ ...(await gets), sum }));`,
  );

  expect(outcome).toEqual({ doneCount: 40_000, errors: [], sum: (39_999 * 40_000) / 2 - 39_998 });
});

test.for([
  ["gets behind one write", "(db.deleteRange({ prefix: 'row/', limit: 1 }), db)", "it.get(key)"],
  ["calls of getMany", "db", "it.getMany(Array.from({ length: 10 }, (_, part) => key + part))"],
  ["gets of records", "await db.collection('posts'); void it.deleteRange({ prefix: 'row/' })", "it.get(key)"],
  ["scans", "db", "it.scan({ prefix: key, limit: 1 }).next()"],
  ["gets of Level", LEVEL, "it.get(key)"],
] as const)("30,000 %s at once do not end the process", async ([, handle, call]) => {
  const { doneCount, errors } = await outcomeOf(
    SMALL_MIB,
    `${ROWS}
    const it = ${handle};
    console.log(JSON.stringify(await flood(30_000, (key) => ${call})));`,
  );

  expect(errors).toEqual([REFUSAL]);
  expect(doneCount).toBeGreaterThan(1000);
});

test("200,000 puts at once do not end the process, and a close stores those that were accepted", async () => {
  const { doneCount, errors, storedCount } = await outcomeOf(
    256,
    `const db = await open(folder);
    const [outcome] = await Promise.all([flood(200_000, (key) => db.put(key, 1)), db.close()]);
    console.log(JSON.stringify({ ...outcome, storedCount: await (await open(folder)).count() }));`,
  );

  expect(errors).toEqual([REFUSAL]);
  expect(doneCount).toBeGreaterThan(70_000);
  expect(storedCount).toBe(doneCount);
});

test("the promises of a million refused puts do not end the process", async () => {
  const { code, storedCount } = await outcomeOf(
    256,
    `const db = await open(folder);
      const putAll = async () => await Promise.all(Array.from({ length: 1_000_000 }, (_, index) => db.put("row/" + index, 1)));
      const { code } = await putAll().catch((error) => error);
      await db.close();
      console.log(JSON.stringify({ code, storedCount: await (await open(folder)).count() }));`,
  );

  expect(code).toBe("ERR_HOLDFAST_COMMIT_QUEUE_FULL");
  expect(storedCount).toBeGreaterThan(70_000);
});

// oxfmt-ignore
test.for([
  ["puts of Level", "level", true, "it.put(key, 'a')"],
  ["gets of a sublevel", "level.sublevel('a').sublevel('b')", true, "it.get(key)"],
  ["puts of a sublevel that is opening", "level.sublevel('a')", false, "it.put(key, 'a')"],
  ["batches of Level while it is opening", "level", false, "it.batch(Array.from({ length: 10 }, (_, part) => ({ type: 'put', key: key + part, value: 'a' })))"],
] as const)("a loop of 400,000 %s does not end the process", async ([, handle, isOpen, call]) => {
  const outcome = await outcomeOf(
    128,
    `const level = new (await import(${JSON.stringify(new URL("level.js", HOLDFAST))})).HoldfastLevel(folder);
    const it = ${handle};
    if (${isOpen}) await it.open();
    const all = async () => await Promise.all(Array.from({ length: 400_000 }, (_, index, key = "row/" + index) => ${call}));
    const { code } = await all().catch((error) => error);
    await level.close();
    await level.open();
    await level.put("a", "b");
    console.log(JSON.stringify({ code, stored: await level.get("a") }));`,
  );

  expect(outcome).toEqual({ code: "ERR_HOLDFAST_COMMIT_QUEUE_FULL", stored: "b" });
});

/** Fills that part of the heap with objects of the program. */
const own = (mib: number): string =>
  `globalThis.own = Array.from({ length: ${mib} * 128 }, (_, index) => new Array(1018).fill(index));`;

test.for([
  ["puts", "db.put(key, 1)"],
  ["increments", "db.increment(key)"],
  ["transactions", "db.transaction(async (tx) => tx.put(key, (await tx.get(key)) ?? 1))"],
  ["calls of getMany", "db.getMany(Array.from({ length: 10 }, (_, part) => key + part))"],
] as const)("30,000 %s at once do not end a program that holds most of its heap", async ([, call]) => {
  const { doneCount, errors } = await outcomeOf(
    256,
    `${ROWS}
    ${own(165)}
    console.log(JSON.stringify(await flood(30_000, (key) => ${call})));`,
  );

  expect(errors).toEqual([REFUSAL]);
  expect(doneCount).toBeGreaterThan(1000);
});

test("a loop of puts does not end a program that keeps more and more beside them", async () => {
  const { errors } = await outcomeOf(
    256,
    `const db = await open(folder);
    const kept = [];
    const put = (key, index) => (index < 18_000 && kept.push(new Array(1018).fill(index)), db.put(key, 1));
    console.log(JSON.stringify(await flood(80_000, put)));`,
  );

  expect(errors).toEqual([REFUSAL]);
});

test("the garbage of a program gets no call refused", async () => {
  const outcome = await outcomeOf(
    256,
    `const db = await open(folder);
    ${own(200)}
    await db.put("a", 1);
    globalThis.own = undefined;
    console.log(JSON.stringify(await flood(40_000, (key) => db.put(key, 1))));`,
  );

  expect(outcome).toEqual({ doneCount: 40_000, errors: [] });
});

test("the garbage of one round of calls gets none of the next round refused", async () => {
  const outcome = await outcomeOf(
    128,
    `const db = await open(folder);
    ${own(65)}
    const errors = [];
    for (let round = 0; round < 6; round += 1) errors.push(...(await flood(5000, (key) => db.put(round + key, 1))).errors);
    console.log(JSON.stringify({ errors }));`,
  );

  expect(outcome).toEqual({ errors: [] });
});

test("60,000 reads at once in one transaction do not end the process", async () => {
  const outcome = await outcomeOf(
    256,
    `${ROWS}
    let sum = 0;
    const read = (tx) => flood(60_000, (key) => tx.get(key).then((value) => (sum += value ?? 0)));
    console.log(JSON.stringify({ ...(await db.transaction((tx) => ((sum = 0), read(tx)))), sum }));`,
  );

  expect(outcome).toEqual({ doneCount: 60_000, errors: [], sum: (39_999 * 40_000) / 2 });
});

test("writes that wait for a slow transaction do not starve the write that it awaits", async () => {
  const outcome = await outcomeOf(
    256,
    `const { setTimeout: sleep } = await import("node:timers/promises");
    const db = await open(folder), audit = await db.dataset("audit"), lines = [];
    const keys = Array.from({ length: 400 }, (_, index) => "row/" + index);
    setInterval(() => lines.splice(0).forEach((resolve) => resolve(audit.put("line", 1))), 5);
    for (const key of keys) void (async () => { for (;;) await db.increment(key).then(() => sleep(20)); })();
    const count = await db.transaction(async (tx) => {
      const { length } = await tx.getMany(keys);
      await sleep(150);
      await new Promise((resolve) => lines.push(resolve));
      tx.put("count", length);
      return length;
    });
    console.log(JSON.stringify({ count }));
    process.exit(0);`,
  );

  expect(outcome).toEqual({ count: 400 });
});

const TOO_LARGE = /^ERR_HOLDFAST_TRANSACTION_TOO_LARGE: .* of the JavaScript heap, but only \d+ are free/;

// oxfmt-ignore
test.for([
  ["batch", "db", "it.batch(keys.map((key) => ({ key, value: 1 })))", 30_000, TOO_LARGE],
  ["batch of Level", LEVEL, "it.batch(keys.map((key) => ({ type: 'put', key, value: 'a' })))", 30_000, /JavaScript heap/],
  ["transaction", "db", "it.transaction((tx) => keys.forEach((key) => tx.put(key, 1)))", 80_000, TOO_LARGE],
  ["getMany", "db", "it.getMany(keys)", 100_000, /^RangeError: reading 300000 keys at once needs \d+ bytes of the JavaScript heap/],
] as const)("one %s of many keys does not end the process, and works with fewer", async ([, handle, call, fewCount, refusal]) => {
  const { error, sizeBytes } = await outcomeOf(
    128,
    `const db = await open(folder);
    const it = ${handle};
    const call = (count, keys = Array.from({ length: count }, (_, index) => "row/" + index)) => ${call};
    const error = await call(300_000).catch((error) => (error.code ?? error.name) + ": " + error.message);
    const { size: sizeBytes } = (await import("node:fs")).statSync(folder + "/volume.hf");
    await call(${fewCount});
    console.log(JSON.stringify({ error, sizeBytes }));`,
  );

  expect(error).toMatch(refusal);
  expect(sizeBytes).toBeLessThanOrEqual(32 * 2 ** 20);
});

test("a transaction of longer values just below the heap's limit does not end the process", async () => {
  const { error, storedCount, fewCount } = await outcomeOf(
    256,
    `const db = await open(folder);
    ${own(165)}
    let index;
    const write = (count) => db.transaction((tx) => {
      for (index = 0; index < count; index += 1) tx.put("row/" + index, "x".repeat(80));
    });
    const error = await write(3_000_000).catch((error) => error.code + ": " + error.message);
    const fewCount = Math.floor(0.9 * index);
    await write(fewCount);
    console.log(JSON.stringify({ error, fewCount, storedCount: await db.count() }));`,
  );

  expect(error).toMatch(TOO_LARGE);
  expect(fewCount).toBeGreaterThan(50_000);
  expect(storedCount).toBe(fewCount);
});

test("calls are not refused for good, although none ends, when the program has freed its heap", async () => {
  const outcome = await outcomeOf(
    256,
    `const db = await open(folder);
    await db.lock("a");
    ${own(190)}
    let refusal;
    for (let count = 0; count < 9000; count += 1) db.lock("a").catch((error) => (refusal ??= error.code));
    await new Promise((resolve) => setImmediate(resolve));
    globalThis.own = undefined;
    while (await db.put("a", 1).catch(() => true)) await new Promise((resolve) => setTimeout(resolve, 10));
    console.log(JSON.stringify({ refusal, stored: await db.get("a") }));
    process.exit(0);`,
  );

  expect(outcome).toEqual({ refusal: "ERR_HOLDFAST_COMMIT_QUEUE_FULL", stored: 1 });
});

test("puts at once do not end a worker thread that holds most of its heap", async () => {
  const text = `${FLOOD}
    const { parentPort, workerData } = await import("node:worker_threads");
    const db = await (await import(${JSON.stringify(HOLDFAST)})).open(workerData);
    ${own(165)}
    parentPort.postMessage(await flood(30_000, (key) => db.put(key, 1)));
    await db.close();`;
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(text)}`), {
    workerData: await newFolder(),
    resourceLimits: { maxOldGenerationSizeMb: 256 },
    execArgv: [],
  });

  const [[outcome], [code]] = await Promise.all([once(worker, "message"), once(worker, "exit")]);

  expect([outcome.errors, code]).toEqual([[REFUSAL], 0]);
});

const VOLUME = `const { connect, makeClientKey, makeVolume, openVolume } = await import(${JSON.stringify(HOLDFAST)});
  await makeVolume("memory:flooded?size=256M");
  const volume = await openVolume("memory:flooded");
  const items = await volume.dataset();`;

const CLIENT = `const key = makeClientKey("app");
  const service = await volume.serveClients({ listen: "tls://127.0.0.1:0", clients: [{ key, write: ["*"] }] });
  const client = await connect(service.address, { key });`;

test.for([
  ["puts of a volume", "const it = items", "it.put(key, 'a')"],
  ["puts of a view", "const it = items.as()", "it.put(key, { index })"],
  ["batches of a volume", "", "volume.batch([{ dataset: items, key, value: 'a' }])"],
  ["transactions of a volume", "", "volume.transaction(async (tx) => tx.in(items).put(key, 'a'))"],
  ["puts of a client", `${CLIENT} const it = await client.dataset()`, "it.put(key, 'a')"],
] as const)("60,000 %s at once do not end the process", async ([, handle, call]) => {
  const { doneCount, errors, storedCount } = await outcomeOf(
    SMALL_MIB,
    `${VOLUME}
    ${handle};
    const outcome = await flood(60_000, (key, index) => ${call});
    console.log(JSON.stringify({ ...outcome, storedCount: await items.count() }));
    process.exit(0);`,
  );

  expect(errors).toContain(REFUSAL);
  expect(doneCount).toBeGreaterThan(1000);
  expect(storedCount).toBe(doneCount);
});
