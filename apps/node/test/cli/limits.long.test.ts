/* Each limit of the command, passed ten times over under a heap of 256 MiB. `packages/database/test/limits.long.test.ts` has those of the library. */
import { writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const workplace = useWorkplace();
const SMALL_HEAP = { env: { NODE_OPTIONS: "--max-old-space-size=256" }, isNewProcess: true } as const;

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
  ["a label", /64 bytes/, (folder) => ["mkfs", `${folder}.hf`, "--size", "16M", "--label", "x".repeat(640)]],
];

test.for(COMMANDS)("%s", async ([limit, refusal, words]) => {
  const result = await workplace.run(words(workplace.path(limit)), SMALL_HEAP);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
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
