/* Commands on the records of a collection, and the guard against plain writes. */
import { once } from "node:events";
import { open, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { all, openHere } from "@holdfast/database/test/stage";
import { createStatusHandler } from "@holdfast/http";
import { hostingOf } from "@holdfast/remote";
import { serveCommands } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { type Result, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { connect, makeClientKey, type Volume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const place = useWorkplace();
const LONG = { tags: "long" };
const INDEXES = { email: { fields: ["email"], unique: true }, rank: { fields: ["team", "points"] } } as const;
const ADA = { email: "ada@x", team: "red", points: 10 };
const ONLY_ADA = [{ name: "users", recordsCount: 1, entriesCount: 2, problemsCount: 0 }];
const REFUSED = { code: "ERR_HOLDFAST_DATASET_READ_ONLY", facts: { reason: "collection" } };

/** A closed database with the collection "users". */
async function made(
  name: string,
  others: Record<string, object> = {},
): Promise<{ folder: string; url: string }> {
  const folder = join(place.directory, name);
  await using db = await openHere(folder);
  const users = await db.collection<Record<string, string | number>>("users", { indexes: INDEXES });
  await users.batch(Object.entries({ ada: ADA, ...others }).map(([key, value]) => ({ key, value })));
  return { folder, url: join(folder, "volume.hf") };
}

/** Runs a command whose words have no spaces. */
function run(url: string, line: string): Promise<Result> {
  const [command = "", ...rest] = line.split(" ");
  return runHere([command, url, ...rest]);
}

async function output(url: string, line: string): Promise<string> {
  const result = await run(url, line);
  expect({ line, code: result.code, error: result.code === 0 ? "" : result.stdout + result.stderr }).toEqual({
    line,
    code: 0,
    error: "",
  });
  return result.stdout.trim();
}

async function serve(volume: Volume): Promise<{ address: string; key: string }> {
  const key = makeClientKey("writer");
  const service = await volume.serveClients({
    listen: "tls://127.0.0.1:0",
    clients: [{ key, write: ["users", "users/*"] }],
  });
  vi.stubEnv("HOLDFAST_KEY", key);
  onTestFinished(() => service.close().finally(() => void vi.unstubAllEnvs()));
  return { address: service.address, key };
}

async function useRecords(url: string): Promise<void> {
  const users = (line: string): Promise<string> => output(url, `${line} --dataset users`);
  await users('put bob {"email":"bob@x","team":"red","points":9} --expires 1h --if-absent');
  await users('put cy {"email":"cy@x"}');
  await users('put cy {"email":"c@x"} --if-equals {"email":"cy@x"}');
  expect(JSON.parse(await users("get ada"))).toEqual(ADA);
  expect(await users("get c@x --index email")).toBe('{"email":"c@x"}');
  expect(await users("scan --keys-only")).toBe("ada\nbob\ncy");
  expect(await users("scan --keys-only --index rank --equals red")).toBe("bob\nada");
  expect([await users("count --to b"), await users("count --index rank --equals red --from 10")]).toEqual([
    "1",
    "1",
  ]);
  expect(Number(await users("ttl bob"))).toBeGreaterThan(0);
  for (const [line, code] of Object.entries({
    'put x {"email":"ada@x"}': 7,
    "put ada {} --if-absent": 7,
    'put x {"email":[]}': 2,
    "put x 5 --raw": 2,
    "incr n": 1,
    "get d": 3,
    "get cy@x --index email": 3,
    "get red --index rank": 2,
    "scan --index nope": 3,
  }))
    expect([line, (await run(url, `${line} --dataset users`)).code]).toEqual([line, code]);
  expect(await output(url, "reindex users")).toBe('indexed "users" by email, rank');
  expect(JSON.parse(await users("del bob d --json"))).toMatchObject({ deleted: 1 });
  expect(await users("del --from b")).toBe("deleted 1 item");
}

async function checked(url: string): Promise<unknown> {
  return JSON.parse(await output(url, "check --json")).collections;
}

test("commands keep the indexes of a database at rest", LONG, async () => {
  const { folder } = await made("rest");
  await useRecords(folder);
  expect(await checked(folder)).toMatchObject(ONLY_ADA);
});

test("commands keep the indexes through a local and a remote member", async () => {
  const { url } = await made("served");
  await using volume = await openPatientVolume(url);
  await useRecords((await serve(volume)).address);
  expect(await checked(url)).toMatchObject(ONLY_ADA);
  const admin = await serveCommands(url, hostingOf(volume));
  onTestFinished(() => admin.close());
  await useRecords(url);
  expect(await checked(url)).toMatchObject(ONLY_ADA);
});

test("a client that may write a collection exports and restores its indexes", LONG, async () => {
  const { folder, url } = await made("remote-export");
  await using volume = await openPatientVolume(url);
  const { address } = await serve(volume);
  await output(address, `export ${folder}.jsonl --collection users`);
  const exported = (await readFile(`${folder}.jsonl`, "utf8"))
    .replace('"rank":', '"again":')
    .replace('"migrations":{}', '"migrations":{"first":{"doneCount":1,"isDone":true}}');
  await writeFile(`${folder}.jsonl`, exported);
  await output(address, "del ada --collection users");

  await output(address, `import ${folder}.jsonl --collection users`);

  expect(await output(address, "count --collection users --index again")).toBe("1");
  expect(await output(address, "export - --collection users")).toContain(
    '"first":{"doneCount":1,"isDone":true}',
  );
});

test("--equals can be repeated for the next field", LONG, async () => {
  const { folder } = await made("repeated", { bob: { team: "red", points: 9 } });
  const line = "scan --dataset users --keys-only --index rank --equals red --equals 9";
  expect(await output(folder, line)).toBe("bob");
});

test("a query with a value of another type than the index holds says how to write it", LONG, async () => {
  const { folder } = await made("types", { bob: { at: new Date("2026-03-02") } });
  await output(folder, "reindex users --add at");
  const told = async (line: string): Promise<string> => (await run(folder, `${line} --dataset users`)).stderr;

  for (const line of ["get", "scan --equals", "scan --prefix", "count --equals", "count --from"])
    expect(await told(`${line} 2026-03-02 --index at`)).toContain("holds a Date: write a date as in date:");
  expect(JSON.parse(await told("count --index email --equals 7 --json")).error.message).toContain(`'"7"'`);
  expect(await told("count --index rank --equals red --equals 7")).toBe("");
  expect(await told("get date:2026-02-30 --index at")).toContain("is not a date");
});

test.for([
  ["Instant", "2027-01-31T12:00:00Z", "2027-01-31T12:00:00.000000001Z"],
  ["PlainDate", "2027-01-30", "2027-01-31"],
  ["PlainDateTime", "2027-01-30T12:00:00", "2027-01-31T12:00:00"],
  ["PlainTime", "11:00:00", "12:00:00"],
  ["PlainYearMonth", "2026-12", "2027-01"],
] as const)(
  "a query finds the record with a Temporal.%s, and not its neighbour",
  LONG,
  async ([kind, earlier, text]) => {
    const { folder } = await made(kind, {
      bob: { at: Temporal[kind].from(earlier) },
      eve: { at: Temporal[kind].from(text) },
    });
    await output(folder, "reindex users --add at");
    const [scan, type] = [
      "scan --dataset users --keys-only --index at",
      kind === "Instant" ? "date" : `Temporal.${kind}`,
    ];

    expect(await output(folder, `${scan} --equals ${type}:${text}`)).toBe("eve");
    for (const word of [text, `${type}:soon`])
      expect((await run(folder, `${scan} --from ${word}`)).stderr).toContain(` ${type}:`);
  },
);

test("watch, diff and snapshots show only records", LONG, async () => {
  const { folder } = await made("past");
  const users = await (await openHere(folder)).collection("users");
  const watcher = users.watch();
  const position = await watcher.ready;
  await users.snapshot("one");
  await users.put("ada", { email: "new@x" });
  await users.snapshot("two");
  const change = '+\tada\t{"email":"new@x"}';

  expect(await output(folder, `watch --collection users --from ${position} --limit 1`)).toBe(change);
  expect(await output(folder, "diff users@one users@two")).toBe(change);
  expect(JSON.parse(await output(folder, "get ada@x --index email --dataset users --at one"))).toEqual(ADA);
});

test("an export imports with its dates, bigints, keys and lifetimes", LONG, async () => {
  const { folder } = await made("export", {
    "é/\n": { at: new Date(5), big: 2n ** 70n, bytes: Uint8Array.of(1) },
  });
  await output(folder, "put brief {} --expires 1h --dataset users");
  await output(folder, `export ${folder}.jsonl --dataset users`);
  await output(folder, `import ${folder}.jsonl --collection copy`);
  await output(folder, "reindex copy --add at=at,big");

  expect(
    await output(folder, `get date:1970-01-01T00:00:00.005Z ${2n ** 70n} --index at --dataset copy`),
  ).toContain(`"big":"${2n ** 70n}"`);
  const db = await openHere(folder);
  const [users, copy] = [await db.collection("users"), await db.collection("copy")];
  expect(await all(copy.scan())).toStrictEqual(await all(users.scan()));
  expect((await copy.lifetime("brief"))?.expiresAtMs).toBe((await users.lifetime("brief"))?.expiresAtMs);
  expect((await run(folder, "put a {} --collection main")).code).toBe(2);
});

test("an import names the line and field of a duplicate or a misfit, or skips it", LONG, async () => {
  const { folder } = await made("import");
  await writeFile(`${folder}.csv`, "id,email\n1,a@x\n2,b@x\n3,a@x\n4,d@x\n");
  await writeFile(`${folder}.jsonl`, '{"id":5}\n{"id":6,"email":{}}\n');
  const load = (rest: string): Promise<Result> =>
    run(folder, `import ${folder}${rest} --key id --dataset users`);

  expect(await load(".csv")).toMatchObject({
    code: 7,
    stderr: expect.stringMatching(/line 4.*same email as "1".*before it: 2/),
  });
  expect(await load(".jsonl")).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/line 2.*email must be/),
  });
  expect(JSON.parse((await load(`.csv --skipped ${folder}.left --json`)).stdout)).toMatchObject({
    records: 3,
    skippedRecords: 1,
  });
  expect(JSON.parse(await readFile(`${folder}.left`, "utf8"))).toMatchObject({ line: 4, text: "3,a@x" });
  expect(await output(folder, "scan --dataset users --index email --keys-only")).toBe("1\nada\n2\n4");
});

test("a long scan by an index neither misses nor repeats a record that a writer moves", LONG, async () => {
  const keys = Array.from({ length: 450 }, (_, email) => String(email));
  const numbered = Object.fromEntries(keys.map((key) => [key, { email: Number(key) }]));
  const { folder } = await made("long", { ...numbered, ada: { email: 0.5 } });
  const users = await (await openHere(folder)).collection("users");
  const scans = new AbortController();
  const moving = (async () => {
    for (let sign = -1; !scans.signal.aborted; sign = -sign)
      await users.batch(keys.map((key) => ({ key, value: { email: sign * Number(key) } })));
  })();

  const results: Result[] = [];
  for (let round = 0; round < 3; round += 1)
    results.push(await run(folder, "scan --dataset users --index email --keys-only"));
  scans.abort();
  await moving;

  for (const { stdout, stderr } of results)
    expect([stdout.trim().split("\n").toSorted(), stderr]).toEqual([[...keys, "ada"].toSorted(), ""]);
});

test("put does not store a rounded id in a record", async () => {
  const { folder } = await made("rounded", {});

  expect(await run(folder, 'put bob {"id":1234567890123456789} --collection users')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("put it in quotes"),
  });
  expect(await output(folder, "scan --collection users --keys-only")).toBe("ada");
});

test("after a repair, check finds the entry of a lost record, and reindex removes it", LONG, async () => {
  const { folder, url } = await made("damage", { bob: { email: "bob@x", text: "<rot>".padEnd(40_000) } });
  const [bytes, file] = [await readFile(url), await open(url, "r+")];
  for (let at = bytes.indexOf("<rot>"); at >= 0; at = bytes.indexOf("<rot>", at + 1))
    await file.write("!", at);
  await file.close();

  const saved = await run(folder, "export - --dataset users --skip-damage");
  expect([saved.code, JSON.parse(saved.stdout).key]).toEqual([6, "ada"]);
  expect((await run(folder, `backup ${folder}.backup --skip-damage`)).code).toBe(6);
  await output(`${folder}.backup`, `restore ${folder}.hf`);
  expect(await output(`${folder}.hf`, "scan --collection users --keys-only")).toBe("ada");
  expect(await output(folder, "repair")).toMatch(/holdfast reindex \S+ users/);
  expect(await run(folder, "check")).toMatchObject({
    code: 6,
    stdout: expect.stringMatching(/"bob" is gone.*"email"/),
  });
  await output(folder, "reindex");
  expect(await checked(folder)).toMatchObject(ONLY_ADA);
});

test("a collection refuses plain writes of members and clients, and keeps its mark", async () => {
  const { folder, url } = await made("guard");
  await using volume = await openPatientVolume(url);
  const { address, key } = await serve(volume);
  await using client = await connect(address, { key });
  const dataset = await volume.dataset("users");
  await dataset.snapshot("one");
  await dataset.rollback("one");
  const clone = await dataset.clone("one", "clone");
  await volume.renameDataset("clone", "renamed");
  // A client of release 0.4.0 has such a handle from `dataset`.
  const remote = await client.createDataset("users/more", {
    properties: { user: (await dataset.info()).user },
  });
  await (await client.collection("users/more")).put("ada", ADA);

  for (const items of [
    dataset,
    clone,
    await volume.dataset("renamed"),
    await volume.dataset("users"),
    remote,
  ]) {
    const outcomes = await Promise.allSettled([
      items.put("a", "1"),
      items.put("d", "1", { keepLifetime: true }),
      items.delete("d"),
      items.batch([{ key: "d" }]),
      items.increment("n"),
      items.compareAndSet("d", undefined, "1"),
      items.deleteRange({ prefix: "" }),
      items.transaction(async (part) => part.put("a", (await part.get("a")) ?? "1")),
      items.transaction((part) => part.increment("n")),
      items.transaction((part) => part.deleteRange({ prefix: "" })),
    ]);
    expect(outcomes).toMatchObject(outcomes.map(() => ({ reason: REFUSED })));
  }
  await expect(volume.batch([{ dataset, key: "d" }])).rejects.toMatchObject(REFUSED);
  await expect(dataset.setProperties({ user: { "holdfast:kind": undefined } })).rejects.toThrow(
    "is a collection",
  );
  await expect((await volume.dataset()).setProperties({ user: (await dataset.info()).user })).rejects.toThrow(
    "is a plain dataset",
  );
  await using db = await openHere(folder);
  await expect(db.dataset("users")).rejects.toThrow('db.collection("users")');
  await expect(db.dataset("users", { limitBytes: 1e6 })).rejects.toThrow('db.collection("users")');
});

test("backups and replicas of a collection are collections", LONG, async () => {
  const { folder } = await made("copies");
  await output(folder, `backup ${folder}.backup`);
  await output(`${folder}.backup`, `restore ${folder}-1.hf`);
  await output(folder, `backup ${folder}-bucket/`);
  await output(`${folder}-bucket/`, `restore ${folder}-2.hf`);
  await output(folder, `replicate ${folder}-3.hf --snapshot`);
  await output(folder, "shrink");

  for (const url of [`${folder}-1.hf`, `${folder}-2.hf`, `${folder}-3.hf`, folder])
    expect(await checked(url)).toMatchObject(ONLY_ADA);
});

test("reindex prints all duplicates of a new unique index, and adds nothing", async () => {
  const others = { bob: { team: "red" }, cy: { team: "blue" }, di: { team: "blue" }, ed: { team: "red" } };
  const { url } = await made("duplicates", others);

  const { code, stderr } = await run(url, "reindex users --add team --unique");

  const named = stderr
    .trim()
    .split("\n")
    .map((line) =>
      line
        .match(/"(?:ada|bob|cy|di|ed)"/g)
        ?.sort()
        .join(" "),
    );
  expect({ code, named: named.filter((keys) => keys !== undefined).sort() }).toEqual({
    code: 7,
    named: ['"ada" "bob"', '"ada" "ed"', '"cy" "di"'],
  });
  expect(await output(url, "reindex users")).toBe('indexed "users" by email, rank');
});

test("status and the status page report a migration that was abandoned, until a release finishes it", async () => {
  const others = Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`u${at}`, {}]));
  const { folder } = await made("abandoned", others);
  const db = await openHere(folder);
  const stop = new AbortController();
  const start = () =>
    db.collection("users", {
      migrations: [{ name: "level", change: (user) => ({ ...user, level: 1 }) }],
      signal: stop.signal,
      onProgress: ({ task }) => void (task === "migration" && stop.abort()),
    });
  const reports = async (): Promise<unknown[]> => {
    const server = createServer(createStatusHandler(db, { authorize: () => true }));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const page = await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)).text();
    const texts = [await output(folder, "status"), page];
    return texts.map((text) => text.includes("migration level of the collection users is unfinished"));
  };

  await expect(start()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  await expect.poll(reports).toEqual([true, true]);

  await db.collection("users", { migrations: [{ name: "level", change: (user) => user }] });
  // The page shows its last count until the next one is due.
  await expect.poll(reports).toEqual([false, false]);
});
