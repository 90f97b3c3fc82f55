/* Each limit of the command, passed ten times over under a heap of 256 MiB. `packages/database/test/limits.long.test.ts` has those of the library, and `serving-limits.long.test.ts` those of serving. */
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { gzipSync } from "node:zlib";
import { makeClientKey, type openVolume as OpenVolume } from "@holdfast/volume-node";
import type { open as Open } from "@holdfast/database";
import { HOLDFAST, useWorkplace } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, test } from "vitest";

const workplace = useWorkplace();
const SMALL_HEAP = { env: { NODE_OPTIONS: "--max-old-space-size=256" }, isNewProcess: true } as const;

const MIB = 1024 * 1024;

/** The limit under this heap. */
const RECORD = /has more than 36909875 characters, the limit for a record/;

function many(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `key${index}`);
}

/** Ten times the length of a record between two texts, as gzip, whose parts may be repeated. */
function long(before: string, repeated: string, after: string): Buffer {
  const part = gzipSync(Buffer.alloc(1_000_000, repeated));
  return Buffer.concat([gzipSync(before), ...Array<Buffer>(370).fill(part), gzipSync(after)]);
}

function withMigrations(count: number): string {
  const migrations = Object.fromEntries(
    many(count).map((name, order) => [name, { doneCount: 0, isDone: true, order }]),
  );
  return JSON.stringify({ key: "a", value: {}, "holdfast:collection": { indexes: {}, migrations } });
}

// oxfmt-ignore
const IMPORTS: readonly (readonly [limit: string, refusal: RegExp, file: string, content: () => string | Buffer, flags?: string])[] = [
  ["an element of an array", RECORD, "a.json.gz", () => long('[{"key":"a","value":[', "1,", "1]}]")],
  ["a field of an object", RECORD, "a.json.gz", () => long('{"a":"', "x", '"}'), "--format object"],
  ["a cell", RECORD, "a.csv.gz", () => long('key,value\na,"', "x\n", '"\n')],
  ["the cells of a row", RECORD, "a.csv.gz", () => long("key,value\na", ",", "\n")],
  ["a line of JSON", RECORD, "a.jsonl.gz", () => long('{"key":"a","value":"語', "x", '"}\n')],
  ["a key", /1024 bytes/, "a.jsonl", () => JSON.stringify({ key: "x".repeat(10_240), value: 1 })],
  ["the digits of a bigint", /more than 1000 characters/, "a.csv", () => `key,count\na,${"1".repeat(10_000)}\n`, "--key key --types count=bigint"],
  ["migrations", /4096/, "a.jsonl", () => withMigrations(40_960), "--collection posts"],
  ["records in a transaction", /8192/, "a.jsonl", () => '{"key":"a","value":1}', "--batch 81920"],
];

test.for(IMPORTS)("import: %s", async ([limit, refusal, file, content, flags]) => {
  const [folder, path] = [workplace.path(limit), workplace.path(file)];
  await workplace.succeed(["init", folder]);
  await writeFile(path, content());

  const result = await workplace.run(["import", folder, path, ...(flags?.split(" ") ?? [])], SMALL_HEAP);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
  expect(await workplace.succeed(["count", folder])).toBe("0\n");
});

// oxfmt-ignore
const COMMANDS: readonly (readonly [limit: string, refusal: RegExp, words: (folder: string) => string[]])[] = [
  ["keys of del", /8192/, (folder) => ["del", folder, ...many(81_920)]],
  ["--wait", /--wait .* 86400/, (folder) => ["get", folder, "a", "--wait", "864000"]],
  ["--lease", /--lease .* 600/, (folder) => ["lock", folder, "a", "--lease", "6000", "--", "true"]],
  ["--every of status", /--every .* 60/, (folder) => ["status", folder, "--watch", "--every", "600"]],
  ["--hosts", /--hosts .* 16/, (folder) => ["doctor", folder, "--hosts", "160"]],
  ["--wait of doctor", /--wait .* 3600/, (folder) => ["doctor", folder, "--wait", "36000"]],
  ["--votes of mkfs", /--votes .* 64/, (folder) => ["mkfs", `${folder}.hf`, "--size", "16M", "--votes", "640"]],
  ["--votes of tune", /--votes .* 64/, (folder) => ["tune", folder, "--votes", "640"]],
  ["--timing", /--timing.* 1000/, (folder) => ["run", folder, "--timing", "10000"]],
  ["--requests", /--requests .* 16000/, (folder) => ["serve", folder, "files", "--http", "0", "--requests", "160000"]],
  ["a label", /64 bytes/, (folder) => ["mkfs", `${folder}.hf`, "--size", "16M", "--label", "x".repeat(640)]],
];

test.for(COMMANDS)("%s", async ([limit, refusal, words]) => {
  const result = await workplace.run(words(workplace.path(limit)), SMALL_HEAP);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
});

const SETTINGS = /has more than 1 MiB, the limit for a file of settings/;

/** What a command gets: a file, a database, and an address of this process at which nothing answers. */
type Words = (file: string, folder: string, address: string) => string[];

// oxfmt-ignore
const FILES: readonly (readonly [limit: string, refusal: RegExp, code: number, content: () => string, words: Words])[] = [
  ["a file of jobs", SETTINGS, 2, () => "a".repeat(10 * MIB), (file) => ["replicate", "check", file]],
  ["a file of replication clients", SETTINGS, 2, () => "a".repeat(10 * MIB), (file) => ["replicate", "serve", file]],
  ["a file of clients", SETTINGS, 2, () => "a".repeat(10 * MIB), (file) => ["client", "list", file]],
  ["a dense file of jobs does not exhaust the heap", /too many for this JavaScript heap/, 2, () => `jobs: [${"1,".repeat(500_000)}]`, (file) => ["replicate", "check", file]],
  ["a file of stray brackets does not exhaust the heap", /too many for this JavaScript heap/, 2, () => "]".repeat(400_000), (file) => ["replicate", "check", file]],
  ["a key file", /has 40960 bytes, but a key must have 16 to 4096/, 2, () => "a".repeat(40_960), (file, folder, address) => ["replicate", folder, `tls://ada@${address}/a`, "--key-file", file]],
  ["--lease of a client", /from 100 to 60000, not 600000/, 2, () => makeClientKey("ada"), (_file, _folder, address) => ["--connect", `tls://${address}`, "lock", "a", "--lease", "600", "--", "true"]],
  ["--wait of a client", /no member gave a session within 1 s/, 4, () => makeClientKey("ada"), (_file, _folder, address) => ["--connect", `tls://${address}`, "get", "a", "--wait", "1"]],
  ["--hook-timeout", /hook did not end within 1 s \(hook-timeout\)/, 1, () => "", (_file, folder) => ["replicate", folder, `${folder}.hf`, "--snapshot", "--before-snapshot", "sleep 600", "--hook-timeout", "1s"]],
  ["--stall", /made no progress for 1 s/, 4, () => "#!/bin/sh\nexec sleep 600\n", (file, folder) => ["replicate", folder, "ssh://localhost/a.hf", "--ssh", file, "--stall", "1s", "--attempts", "1"]],
];

// Some rows need a POSIX shell.
test.skipIf(process.platform === "win32").for(FILES)("%s", async ([limit, refusal, code, content, words]) => {
  const folder = workplace.path(limit.replaceAll(" ", "-"));
  const file = `${folder}.txt`;
  await workplace.succeed(["init", folder]);
  await writeFile(file, content(), { mode: 0o700 });
  await using silent = createServer((socket) => socket.on("error", () => socket.destroy()).resume());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const env = { ...SMALL_HEAP.env, HOLDFAST_KEY_FILE: file, XDG_STATE_HOME: workplace.path("state") };

  const result = await workplace.run(words(file, folder, address), { ...SMALL_HEAP, env });

  expect(result).toMatchObject({ code, stderr: expect.stringMatching(refusal) });
  expect(await workplace.succeed(["count", folder])).toBe("0\n");
});

// Only just above the limit: ten times as many datasets take a minute to create.
test("a backup of too many datasets is refused before it opens them", async () => {
  const url = await workplace.volume("many");
  const { openVolume }: { readonly openVolume: typeof OpenVolume } = await import(HOLDFAST);
  {
    await using volume = await openVolume(url, timeOptions());
    for (const wave of many(20))
      await Promise.all(many(501).map((name) => volume.createDataset(wave + name)));
  }

  const result = await workplace.run(["backup", url, workplace.path("many.backup")], SMALL_HEAP);

  expect(result).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/a backup covers at most 10000 datasets/),
  });
});

/** A folder with that many keys, and above them a segment that is wholly lost and whose range covers them all. */
async function withLostSegment(name: string, keysCount: number): Promise<string> {
  const folder = workplace.path(name);
  const { open }: { readonly open: typeof Open } = await import(HOLDFAST);
  {
    await using db = await open(folder, { volume: timeOptions() });
    for (let from = 0; from < keysCount; from += 10_000)
      await db.batch(
        Array.from({ length: 10_000 }, (_, index) => ({ key: String(1e7 + from + index), value: 1 })),
      );
  }
  {
    await using db = await open(folder, { volume: timeOptions() });
    await db.batch(["0", "9"].map((key) => ({ key, value: "<rot>" })));
  }
  const bytes = await readFile(`${folder}/volume.hf`);
  // The segment has three blocks: the rows, the index and the footer.
  for (let at = bytes.indexOf("<rot>"); at >= 0; at = bytes.indexOf("<rot>", at + 1))
    bytes.fill(0, at - (at % 4096), at - (at % 4096) + 3 * 4096);
  await writeFile(`${folder}/volume.hf`, bytes);
  return folder;
}

test("keys that a repair discards", async () => {
  const folder = await withLostSegment("too-wide", 2_500_000);

  const result = await workplace.run(["repair", folder, "--dry-run"], SMALL_HEAP);

  expect(result).toMatchObject({
    code: 6,
    stdout: expect.stringContaining("more than 250000 older keys lie in its range"),
  });
});

test("a repair of more than 65,536 keys does not fail with a code of the server", async () => {
  const folder = await withLostSegment("lost", 70_000);
  await workplace.succeed(["grow", folder, "--size", "96M"]);

  const result = await workplace.run(["repair", folder, "--json"], SMALL_HEAP);

  expect([result.code, JSON.parse(result.stdout).items[0].keys.length]).toEqual([0, 70_000]);
  expect(await workplace.succeed(["check", folder])).toContain("is sound");
});

test("columns of an exported table", async () => {
  const folder = workplace.path("wide");
  const value = JSON.stringify(Object.fromEntries(many(163_840).map((name) => [name, 1])));
  await workplace.succeed(["init", folder]);
  await workplace.succeed(["import", folder, "-"], { input: `{"key":"a","value":${value}}` });

  const result = await workplace.run(["export", folder, workplace.path("wide.csv")], SMALL_HEAP);

  expect(result).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/more than 16383 different fields/),
  });
});

// oxfmt-ignore
const NBD_URLS: readonly (readonly [limit: string, refusal: RegExp, url: (socket: string, file: string) => string])[] = [
  ["connections", /connections must be 1 to 16/, (socket) => `nbd+unix:///volume?socket=${socket}&connections=160`],
  ["a file of keys", /has more than 1 MiB/, (socket, file) => `nbds+unix://ada@/volume?socket=${socket}&tls-psk-file=${file}`],
];

test.for(NBD_URLS)("NBD: %s", async ([_limit, refusal, url]) => {
  const file = workplace.path("keys.psk");
  await writeFile(file, Buffer.alloc(10 * MIB, "ada:00\n"), { mode: 0o600 });

  const result = await workplace.run(["status", url(workplace.path("nbd.sock"), file)], SMALL_HEAP);

  expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(refusal) });
});
