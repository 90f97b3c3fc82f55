/* Twice as many calls at once as a heap of 256 MiB allows. Each call takes effect or is refused, and the process lives. */
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

/** The limit that the manual states for this heap. */
const LIMIT = 103_424;

const FULL = "ERR_HOLDFAST_COMMIT_QUEUE_FULL";

/** Defines `flood`, which makes all calls in one loop. It counts those that succeed, and lists the codes of the others. */
const FLOOD = `async function flood(length, call) {
  const outcomes = await Promise.allSettled(Array.from({ length }, (_, index) => call("row/" + index, index)));
  const codes = outcomes.filter(({ status }) => status === "rejected").map(({ reason }) => reason.code ?? reason.name);
  return { doneCount: length - codes.length, codes: [...new Set(codes)] };
}`;

async function outcomeOf(text: string, heapMib = 256): Promise<Record<string, unknown>> {
  const program = new Program(await newFolder(), `${FLOOD}\n${text}\nprocess.exit(0);`, {
    env: { NODE_OPTIONS: `--max-old-space-size=${heapMib}` },
  });
  const line = await program.line();
  expect(await program.exit()).toBe(0);
  return JSON.parse(String(line));
}

const LEVEL = `new (await import(${JSON.stringify(new URL("level.js", HOLDFAST))})).HoldfastLevel(folder)`;

const VOLUME = `const { connect, makeClientKey, makeVolume, openVolume } = await import(${JSON.stringify(HOLDFAST)});
  await makeVolume("memory:flooded?size=256M");
  const volume = await openVolume("memory:flooded");
  const items = await volume.dataset();`;

const CLIENT = `${VOLUME}
  const key = makeClientKey("app");
  const service = await volume.serveClients({ listen: "tls://127.0.0.1:0", clients: [{ key, write: ["*"] }] });
  const client = await connect(service.address, { key });`;

const DB = "const db = await open(folder);";

// oxfmt-ignore
test.for([
  ["puts of texts", 1 + 502 / 1024, `${DB} const text = "語".repeat(500)`, "db.put(key, text)", "db.count()"],
  ["increments of different keys", 4, DB, "db.increment(key)", "db.count()"],
  ["transactions", 13, DB, "db.transaction(async (tx) => tx.put(key, (await tx.get(key)) ?? 1))", "db.count()"],
  ["puts of records", 4, `${DB} const it = await db.collection("posts")`, "it.put(key, { index })", "it.count()"],
  ["jobs", 2, `${DB} const it = await db.queue("mail")`, "it.add(1)", "it.counts().then(({ waiting }) => waiting)"],
  ["puts of Level", 3, `const it = ${LEVEL}; await it.open()`, "it.put(key, 'a')", "it.keys().all().then(({ length }) => length)"],
  ["puts of Level while it opens", 3, `const it = ${LEVEL}`, "it.put(key, 'a')", "it.keys().all().then(({ length }) => length)"],
  ["puts of a volume", 4, VOLUME, "items.put(key, 'a')", "items.count()"],
  ["puts of a client", 4, `${CLIENT} const it = await client.dataset()`, "it.put(key, 'a')", "items.count()"],
] as const)("twice the limit of %s does not end the process", async ([, weight, before, call, stored]) => {
  const { doneCount, codes, storedCount } = await outcomeOf(`${before};
    const outcome = await flood(${Math.floor((2 * LIMIT) / weight)}, (key, index) => ${call});
    console.log(JSON.stringify({ ...outcome, storedCount: await ${stored} }));`);

  expect(codes).toEqual([FULL]);
  expect(doneCount).toBeGreaterThan((0.99 * LIMIT) / weight);
  expect(storedCount).toBe(doneCount);
});

test("twice the limit of small puts does not end the process, and a close stores those that were accepted", async () => {
  const outcome = await outcomeOf(`${DB}
    await db.put("row/0", 1);
    const [outcome] = await Promise.all([flood(${2 * LIMIT}, (key) => db.put(key, 1)), db.close()]);
    console.log(JSON.stringify({ ...outcome, storedCount: await (await open(folder)).count() }));`);

  const acceptedCount = Math.ceil(LIMIT / (1 + 1 / 1024));
  expect(outcome).toEqual({ doneCount: acceptedCount, codes: [FULL], storedCount: acceptedCount });
});

test("100,000 increments of a counter at once are all counted", async () => {
  const outcome = await outcomeOf(`${DB}
    const outcome = await flood(100_000, () => db.increment("visits"));
    console.log(JSON.stringify({ ...outcome, sum: await db.get("visits") }));`);

  expect(outcome).toEqual({ doneCount: 100_000, codes: [], sum: 100_000 });
});

test("a million puts at once succeed with a heap of 4 GiB", async () => {
  const text = `${DB}
    const outcome = await flood(1_000_000, (key, index) => db.put(key, { index }));
    console.log(JSON.stringify({ ...outcome, storedCount: await db.count() }));`;

  expect(await outcomeOf(text, 4096)).toEqual({ doneCount: 1_000_000, codes: [], storedCount: 1_000_000 });
});

const ROWS = `const writer = await open(folder);
  for (let from = 0; from < 40_000; from += 5000)
    await writer.batch(Array.from({ length: 5000 }, (_, index) => ({ key: "row/" + (from + index), value: from + index })));
  await writer.close();
  const db = await open(folder, { volume: { usesPageCache: false } });`;

test("twice the limit of gets that wait for the disk does not end the process, and they keep their place among writes", async () => {
  const { doneCount, ...rest } = await outcomeOf(`${ROWS}
    let sum = 0;
    const before = db.put("row/39998", 0);
    let after;
    const gets = flood(${LIMIT}, (key, index) => {
      if (index === 40_000) after = db.put("row/39999", 0);
      return db.get(key).then((value) => (sum += value ?? 0));
    });
    await Promise.all([before, gets, after]);
    console.log(JSON.stringify({ ...(await gets), sum }));`);

  expect(rest).toEqual({ codes: [FULL], sum: (39_999 * 40_000) / 2 - 39_998 });
  expect(doneCount).toBeGreaterThan(51_000);
});

test("60,000 reads at once in one transaction do not end the process", async () => {
  const outcome = await outcomeOf(`${ROWS}
    let sum = 0;
    const read = (tx) => flood(60_000, (key) => tx.get(key).then((value) => (sum += value ?? 0)));
    console.log(JSON.stringify({ ...(await db.transaction((tx) => ((sum = 0), read(tx)))), sum }));`);

  expect(outcome).toEqual({ doneCount: 60_000, codes: [], sum: (39_999 * 40_000) / 2 });
});

test("writes that wait for a slow transaction do not starve the write that it awaits", async () => {
  const outcome = await outcomeOf(`const { setTimeout: sleep } = await import("node:timers/promises");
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
    console.log(JSON.stringify({ count }));`);

  expect(outcome).toEqual({ count: 400 });
});

const TOO_LARGE = new RegExp(`^ERR_HOLDFAST_TRANSACTION_TOO_LARGE: .* more than the ${LIMIT} calls`);

const USERS = `const users = await db.collection("users", { indexes: { email: { fields: ["email"] } } })`;

// oxfmt-ignore
test.for([
  ["changes of a batch", LIMIT, "", "db.batch(keys.map((key) => ({ key, value: 1 })))", TOO_LARGE],
  ["writes of a transaction", 2 * LIMIT, "", "db.transaction((tx) => keys.forEach((key) => tx.put(key, 1)))", TOO_LARGE],
  ["records that a transaction puts at once", Math.floor(LIMIT / 6) - 1, USERS, "db.transaction((tx) => Promise.all(keys.map((key) => tx.in(users).put(key, { email: key }))))", TOO_LARGE],
  ["keys of a getMany", 2 * LIMIT, "", "db.getMany(keys)", /^RangeError: a call reads at most 206848 keys/],
] as const)("twice the limit of %s is refused, and the limit itself does not end the process", async ([, limit, before, call, refusal]) => {
  const { error, sizeBytes } = await outcomeOf(`${DB} ${before};
    const call = (length, keys = Array.from({ length }, (_, index) => "row/" + index)) => ${call};
    const error = await call(${2 * limit}).catch((error) => (error.code ?? error.name) + ": " + error.message);
    const { size: sizeBytes } = (await import("node:fs")).statSync(folder + "/volume.hf");
    await call(${limit});
    console.log(JSON.stringify({ error, sizeBytes }));`);

  expect(error).toMatch(refusal);
  expect(sizeBytes).toBeLessThanOrEqual(32 * 2 ** 20);
});
