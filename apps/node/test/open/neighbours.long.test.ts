/* Neighbouring releases work together. With `--reporter=verbose`, the first test prints the longest pauses. */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { promisify } from "node:util";
import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { toMarkedJson } from "@holdfast/values";
import { expect, test } from "vitest";
import { makeClientKey } from "../../src/index.ts";
import { FURTHER_FIELDS, LATER_RELEASE, makeLaterBuild } from "./later-build.ts";

const KEY = JSON.stringify(makeClientKey("shop"));

/** Answers each line of its input with the JSON of that expression. */
const OBEY = `
  const { createInterface } = await import("node:readline");
  for await (const line of createInterface({ input: process.stdin })) console.log(JSON.stringify((await eval(line)) ?? null));`;

/** A call that fails ends the process, and so the test. */
const LOAD = `
  const { setTimeout: sleep } = await import("node:timers/promises");
  let [count, longestMs, isOver] = [0, 0, false];
  await items.get("count");
  const load = (async () => {
    for (; !isOver; count += 1, await sleep(20)) {
      const beganMs = performance.now();
      if ((await items.increment("count")) > (await items.get("count"))) throw new Error("a stale read");
      longestMs = Math.max(longestMs, performance.now() - beganMs);
    }
  })();
  const work = async () => { for (const end = count + 30; count < end; ) await sleep(20); return [longestMs, (longestMs = 0)][0]; };
  const stop = async () => { isOver = true; await load; await close(); return count; };
  ${OBEY}`;

const STATUS = `const status = async () => { const { formatVersion, release } = await volume().status(); return { formatVersion, release }; };`;

const MEMBER = `
  const events = [];
  const note = (facts) => events.push(facts.event);
  const items = await open(folder, { readOnly: process.env.READS === "1", volume: { ...(process.env.NO_VOTE && { listen: false }), log: { debug() {}, info: note, warn: note, error: note } } });
  const volume = () => items.presentVolume();
  ${STATUS}`;

class Process extends Program {
  async ask<T>(expression: string): Promise<T> {
    this.child.stdin?.write(`${expression}\n`);
    return JSON.parse((await this.line()) ?? `the process has ended before ${expression}`);
  }
}

function serving(listen: string): string {
  return `${MEMBER}
    const service = await volume().serveClients({ listen: "${listen}", clients: [{ key: ${KEY}, read: ["*"], write: ["*"] }] });
    const close = () => service.close().then(() => items.close());
    ${LOAD}`;
}

function client(addresses: readonly string[]): string {
  return `const remote = await (await import(HOLDFAST)).connect("${addresses.join()}", { key: ${KEY} });
    const [items, volume, close] = [(await remote.dataset()).as("json"), () => remote, () => remote.close()];
    ${STATUS} ${LOAD}`;
}

async function laterModule(): Promise<string> {
  return (await makeLaterBuild(await newFolder(), FURTHER_FIELDS)).module;
}

test("three members and a client move to a later release one by one under load, and the format follows the last member", async () => {
  const [folder, later] = [await newFolder(), await laterModule()];
  const all: Process[] = [];
  const addresses: string[] = [];
  for (let at = 0; at < 3; at += 1)
    addresses.push(
      await (all[at] = new Process(folder, serving("tls://127.0.0.1:0"))).ask("service.address"),
    );
  const texts = [...addresses.map(serving), client(addresses)];
  all.push(new Process(folder, client(addresses)));
  const askAll = <T>(expression: string): Promise<T[]> =>
    Promise.all(all.map((each) => each.ask<T>(expression)));
  let count = 0;
  const restart = async (places: readonly number[], module: string): Promise<number> => {
    let longestMs = 0;
    for (const at of places) {
      count += Number(await all[at]?.ask("stop()"));
      all[at] = new Process(folder, String(texts[at]), { module });
      longestMs = Math.max(longestMs, ...(await askAll<number>("work()")));
      await askAll("status()");
    }
    return Math.round(longestMs);
  };
  await askAll("work()");
  const withinMs = await restart([0, 3, 1, 2], HOLDFAST);

  const mixedMs = await restart([0, 3, 1], later);
  expect(await all[0]?.ask("status()")).toMatchObject({ formatVersion: FORMAT_VERSION });
  const lastMs = await restart([2], later);

  await expect
    .poll(() => all[3]?.ask("status()"))
    .toEqual({ formatVersion: FORMAT_VERSION + 1, release: LATER_RELEASE });
  const upgradeMs = Math.round(Math.max(mixedMs, lastMs, ...(await askAll<number>("work()"))));
  for (const each of all.toReversed()) count += await each.ask<number>("stop()");
  expect(await new Process(folder, MEMBER + OBEY, { module: later }).ask("items.get('count')")).toBe(count);
  console.log(
    `${count} increments; longest pause: ${withinMs} ms within one release, ${upgradeMs} ms in the upgrade`,
  );
});

test("beside an older server a date in a job keeps its type, and a map waits for the upgrade", async () => {
  const [folder, module] = [await newFolder(), await laterModule()];
  const text = `${MEMBER}
    const mail = await items.queue("mail", { keepCompleted: { count: 9 } });
    const run = (data) => mail.add(data).then(({ id }) => mail.waitUntilFinished(id));
    const kindOf = (data) => run(data).then(({ part }) => part.constructor.name, ({ code, message }) => [code, message]);
    ${OBEY}`;
  const older = new Process(folder, text);
  await older.ask("mail.counts()");
  const later = new Process(folder, text, { module });
  await later.ask("void mail.work(({ data }) => (data === 'set' ? new Set() : data)).on('failed', () => {})");

  expect(await later.ask("kindOf({ part: new Date(0) })")).toBe("Date");
  expect(await later.ask("kindOf({ part: new Temporal.PlainTime(9) })")).toBe("PlainTime");
  for (const [part, cause] of [
    ["new Map()", "the type Map at /part"],
    ["1n", "the type bigint at /part"],
    ["NaN", "NaN or an infinity at /part"],
    ["[undefined]", "the type undefined at /part/0"],
  ])
    expect(await later.ask(`kindOf({ part: ${part} })`)).toEqual([
      "ERR_HOLDFAST_UPGRADE_PENDING",
      expect.stringContaining(`data has ${cause}`),
    ]);
  expect(await later.ask("kindOf('set')")).toEqual([
    "ERR_HOLDFAST_JOB_FAILED",
    expect.stringContaining("result has the type Set"),
  ]);
  await later.ask("void (BigInt.prototype.toJSON = function () { return String(this); })");
  expect(await later.ask("kindOf({ part: 1n })")).toBe("BigInt");

  await older.ask("items.close()");
  await expect.poll(() => later.ask("kindOf({ part: new Map() })")).toBe("Map");
});

test("a later server keeps the format for an older member and for a reader, and upgrades when they are dead", async () => {
  const [folder, module] = [await newFolder(), await laterModule()];
  const first = new Process(folder, MEMBER + OBEY);
  await first.ask("items.increment('count')");
  const reader = new Process(folder, MEMBER + OBEY, { module, env: { READS: "1" } });
  expect(await reader.ask("items.get('count')")).toBe(1);

  await first.ask("items.close()");
  await expect.poll(() => reader.ask("events")).toContain("upgrade.awaited");
  // As a voter it could win the next election on a busy machine, and no later server would be left.
  const older = new Process(folder, MEMBER + OBEY, { env: { NO_VOTE: "1" } });
  expect(await older.ask("items.increment('count')")).toBe(2);
  const writer = new Process(folder, MEMBER + OBEY, { module });
  expect(await writer.ask("items.increment('count')")).toBe(3);
  await reader.ask("items.close()");
  await expect.poll(() => writer.ask("events")).toContain("upgrade.awaited");
  expect(await older.ask("status()")).toEqual({ formatVersion: FORMAT_VERSION, release: LATER_RELEASE });
  older.child.kill("SIGKILL");

  await expect.poll(() => writer.ask("status()")).toMatchObject({ formatVersion: FORMAT_VERSION + 1 });
  expect(await new Program(folder, "await open(folder).catch(({ code }) => console.log(code));").line()).toBe(
    "ERR_HOLDFAST_FORMAT_VERSION",
  );
});

/** Defines `attempts`, which tells for each door what has become of an instant and of a `Float16Array`. */
const NEW_VALUES = `
  const [at, weights] = [Temporal.Instant.from("2027-03-01T10:00:00Z"), new Float16Array(1)];
  const outcome = (door, value) =>
    door.put("new", { value }).then(async () => (await door.get("new")).value.constructor.name, (error) => error.code + " " + error.facts?.olderProcesses);
  const attempts = async (...doors) => {
    const seen = new Set();
    for (const door of doors) seen.add([await outcome(door, at), await outcome(door, weights)].join());
    return [...seen];
  };`;

test("values that the older release cannot read wait for the format, and its clients then keep off their collection", async () => {
  const [folder, { module, command }] = [
    await newFolder(),
    await makeLaterBuild(await newFolder(), FURTHER_FIELDS),
  ];
  const older = new Process(
    folder,
    `const items = await open(folder, { volume: { name: "web-1" } }); ${OBEY}`,
  );
  await older.ask("items.put('count', 1)");
  const opened = `const records = await items.collection("records", { anyShape: true });
    const view = (await (await (await import(HOLDFAST)).openVolume(folder + "/volume.hf")).dataset()).as(), doors = [items, records, view];
    const migrate = () => items.collection("records", { migrations: [{ name: "at", change: () => ({ at }) }] }).then(() => "done", ({ code }) => code);`;
  const serve = `volume().serveClients({ listen: "tls://127.0.0.1:0", clients: [{ key: ${KEY}, read: ["*"], write: ["*"] }] })`;
  const member = new Process(folder, MEMBER + NEW_VALUES + opened + OBEY, { module });
  const address = await member.ask<string>(`${serve}.then(({ address }) => address)`);
  const connected = `const remote = await (await import(HOLDFAST)).connect("${address}", { key: ${KEY} });
    const records = await remote.collection("records", { anyShape: true }); const doors = [(await remote.dataset()).as(), records];`;
  const newClient = new Process(folder, connected + NEW_VALUES + OBEY, { module });
  const oldClient = new Process(folder, connected + OBEY);
  const oldPut = "records.put('old', {}).then(() => 'stored', ({ message }) => message)";

  for (const each of [member, newClient])
    await expect
      .poll(() => each.ask("attempts(...doors)"))
      .toEqual([expect.stringMatching(/^String,ERR_HOLDFAST_UPGRADE_PENDING .*(web-1|status)/)]);
  const amongDates = `items.collection("dated", { indexes: { at: { fields: ["at"] } } }).then((dated) => dated.put("a", { at: new Date(0) }).then(() => dated.put("b", { at })))`;
  expect(await member.ask(`${amongDates}.catch(({ code }) => code)`)).toBe("ERR_HOLDFAST_UPGRADE_PENDING");
  expect([await member.ask("migrate()"), await oldClient.ask(oldPut)]).toEqual([
    "ERR_HOLDFAST_UPGRADE_PENDING",
    "stored",
  ]);
  const line = JSON.stringify({
    key: "typed",
    value: '{"at":"2027-03-01T10:00:00Z"}',
    "holdfast:types": { "/at": "Temporal.Instant" },
  });
  const commands = (): Promise<string[]> =>
    Array.fromAsync(
      [
        ["put", folder, "typed", line],
        ["import", folder, `${folder}.jsonl`],
      ],
      (words) =>
        promisify(execFile)(process.execPath, [command, ...words]).then(
          () => "stored",
          ({ stderr }) => stderr,
        ),
    );
  await writeFile(`${folder}.jsonl`, line);
  expect(await commands()).toEqual(
    Array(2).fill(expect.stringContaining("value.at is a Temporal.Instant, which an earlier")),
  );
  const index = '{"fields":["at"],"include":["cents"]}';
  await writeFile(
    `${folder}.index.jsonl`,
    `{"key":"a","value":"{}","holdfast:collection":{"indexes":{"time":${index}}}}\n`,
  );
  for (const words of [
    ["reindex", folder, "records", "--add", `time=${index}`],
    ["import", folder, `${folder}.index.jsonl`, "--collection", "records"],
  ])
    await expect(promisify(execFile)(process.execPath, [command, ...words])).rejects.toThrow(
      'the index "time" has included fields, which an earlier',
    );
  await member.ask(`items.queue("copy").then(() => 0)`);
  const importJob = async (key: string, value: string): Promise<string> => {
    await writeFile(`${folder}.job.jsonl`, JSON.stringify({ key, value }));
    const words = ["import", folder, `${folder}.job.jsonl`, "--dataset", "queues/copy"];
    return await promisify(execFile)(process.execPath, [command, ...words]).then(
      () => "stored",
      ({ stderr }) => stderr,
    );
  };
  const data = toMarkedJson({ stock: new Map([["tea", 1]]) });
  expect([
    await importJob("q/data/map", data),
    await importJob("q/schedule/nightly", JSON.stringify({ data })),
    await importJob("q/data/date", toMarkedJson({ at: new Date(0) })),
  ]).toEqual([
    ...Array(2).fill(expect.stringContaining("a job has the type Map at /stock, which an")),
    "stored",
  ]);
  await older.ask("items.close()");

  await expect.poll(() => member.ask("attempts(items)")).toEqual(["Instant,Float16Array"]);
  expect(await oldClient.ask(oldPut)).toBe("stored");
  for (const each of [member, newClient])
    await expect.poll(() => each.ask("attempts(...doors)")).toEqual(["Instant,Float16Array"]);
  expect([await member.ask("migrate()"), await oldClient.ask(oldPut)]).toEqual([
    "done",
    expect.stringContaining("upgrade this client"),
  ]);
  expect(await commands()).toEqual(["stored", "stored"]);
  expect(await importJob("q/data/map", data)).toBe("stored");
});

test("beside an older writer, queries lose no record and build nothing that it cannot keep", async () => {
  const [folder, module] = [await newFolder(), await laterModule()];
  const text = (index: string): string => `${MEMBER}
    const opened = () => items.collection("bills", { indexes: { issued: { fields: ["tenant", "at"], ${index} } } });
    const [bills, report] = [await opened(), { where: { tenant: "a" }, sum: ["cents"] }];
    const facts = async () => [(await bills.totals(report))[0].sum.cents, (await bills.explain(report)).index ?? "", (await bills.indexes())[0].include ?? []];
    ${OBEY}`;
  const older = new Process(folder, text(""));
  await older.ask("bills.put('issued', { tenant: 'a', at: 1, cents: 1 })");
  const later = new Process(folder, text("include: ['cents']"), { module });
  await later.ask("facts()");

  await older.ask("bills.put('draft', { tenant: 'a', cents: 10 })");

  expect(await later.ask("facts()")).toEqual([11, "", []]);
  await older.ask("items.close()");
  await expect.poll(() => later.ask("opened().then(facts)")).toEqual([11, "issued", ["cents"]]);
});

test.for(["is killed", "has just left a later server"])(
  "the first write after the last older process %s keeps an instant",
  async (end) => {
    const [folder, module] = [await newFolder(), await laterModule()];
    const older = new Process(folder, MEMBER + OBEY);
    await older.ask("items.put('count', 1)");
    if (end === "is killed") {
      older.child.kill("SIGKILL");
      await older.exit();
    } else {
      const other = new Process(folder, MEMBER + OBEY, { module });
      await other.ask("items.get('count')");
      await older.ask("items.close()");
      await other.ask("items.increment('count')");
    }

    const next = new Process(folder, MEMBER + NEW_VALUES + OBEY, { module });

    expect(await next.ask("attempts(items)")).toEqual(["Instant,Float16Array"]);
  },
);
