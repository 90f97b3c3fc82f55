import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Access, connectToMember } from "../../../src/index.ts";

const place = useWorkplace();
let url = "";
let access: Access;

beforeAll(async () => {
  url = await place.volume("volume.hf");
  const { socket } = await (await place.member(url, ["--log-level", "error"])).started;
  access = await connectToMember(url, socket);
});

afterAll(() => access.close());

/** Makes a dataset and imports into it; resolves with how that ended. */
async function importInto(dataset: string, source: string, ...args: readonly string[]) {
  await access.createDataset(dataset);
  return place.run(["import", url, "-", "--dataset", dataset, "--json", ...args], { input: source });
}

async function scan(dataset: string): Promise<string> {
  let text = "";
  for await (const page of access.pages(dataset, {}))
    for (const { key, value } of page) text += `${textOf(key)}\t${textOf(value)}\n`;
  return text;
}

test("JSON lines are imported, blank lines, a byte order mark and carriage returns left aside", async () => {
  const result = await importInto(
    "lines",
    '\uFEFF\n{"key":"a","value":"1"}\r\n\n{"key":"b","value":{"x":[2]}}',
  );

  expect(result).toMatchObject({ code: 0, stderr: "" });
  expect(JSON.parse(result.stdout)).toMatchObject({ records: 2, dataset: "lines", via: "local member" });
  expect(await scan("lines")).toBe('a\t1\nb\t{"x":[2]}\n');
});

test("a JSON array of a file is imported, numbered behind a prefix", async () => {
  await writeFile(place.path("array.json"), ' [ {"name":"x"},\n  "text", 7 ]\n');
  await access.createDataset("array");

  expect(await place.succeed(["import", url, "array.json", "--dataset", "array", "--number", "n/"])).toMatch(
    /^imported 3 records into "array" in /,
  );
  expect(await scan("array")).toBe('n/00000000\t{"name":"x"}\nn/00000001\t"text"\nn/00000002\t7\n');
});

test("a field is the key, and the line is kept to the letter", async () => {
  const line = '{"id": 12,  "exact": 12345678901234567890, "text": "\\u00e4"}';

  expect(await importInto("field", `${line}\n`, "--key", "id")).toMatchObject({ code: 0 });
  expect(await scan("field")).toBe(`12\t${line}\n`);
});

test("with --replace the later of two records stays, whatever is under way", { tags: "long" }, async () => {
  const lines = Array.from({ length: 3000 }, (_, index) => `{"key":"k${index % 7}","value":"${index}"}`);

  const result = await importInto("twice", lines.join("\n"), "--batch", "5", "--replace");

  expect(result).toMatchObject({
    code: 0,
    stderr:
      '{"warning":{"message":"2993 records had the key of an earlier one and took its place, first line 8"}}\n',
  });
  expect(JSON.parse(result.stdout)).toMatchObject({ records: 3000, repeatedKeys: 2993 });
  const last = Array.from({ length: 7 }, (_, key) => lines.findLastIndex((_, index) => index % 7 === key));
  expect(await scan("twice")).toBe(last.map((value, key) => `k${key}\t${value}\n`).join(""));
});

test(
  "a repeated key does not cost a transaction, and its last value stays within a batch too",
  { tags: "long" },
  async () => {
    const lines = Array.from({ length: 40_000 }, (_, index) => `{"key":"k","value":"${index}"}`);

    expect(await importInto("repeated", lines.join("\n"), "--replace")).toMatchObject({ code: 0 });
    expect(await scan("repeated")).toBe("k\t39999\n");
  },
);

test("fields beside key and value are not lost", async () => {
  const source = '{"key":"a","value":1}\n{"key":"b","value":2,"ttl":60}\n{"unit":"s","key":"c","value":3}\n';

  const result = await importInto("shortened", source);

  expect(result).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/line 2 has \\"ttl\\" beside .*--key key\\" imports whole records/),
  });
  expect(await scan("shortened")).toBe("a\t1\n");
  expect(await importInto("column", "key,value,unit\na,5,megabytes\n")).toMatchObject({ code: 2 });
  expect(await importInto("whole", source, "--key", "key")).toMatchObject({ code: 0, stderr: "" });
  expect(await scan("whole")).toContain('b\t{"key":"b","value":2,"ttl":60}\n');
});

test("letters of an old encoding arrive when it is named, and nothing is stored when it is not", async () => {
  const source = Buffer.from('{"id":"caf\xe9","price":"5 \x80"}\n', "latin1");
  await writeFile(place.path("old.jsonl"), source);
  await access.createDataset("old");
  const call = ["import", url, "old.jsonl", "--dataset", "old", "--key", "id"];

  expect(await place.run(call)).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(
      /^holdfast: line 1 is not text in UTF-8: .* --encoding\b.*; imported before it: 0 \(ERR_HOLDFAST_USAGE\)\n$/,
    ),
  });
  expect(await scan("old")).toBe("");
  await place.succeed([...call, "--encoding", "windows-1252"]);
  expect(await scan("old")).toBe('café\t{"id":"café","price":"5 €"}\n');
});

test.each([
  {
    what: "a line that is no JSON",
    source: '{"key":"a","value":1}\n{"key":\n{"key":"c","value":3}\n',
    message: /^line 2 is not JSON: .*; imported before it: 1$/,
  },
  {
    what: "a record without a key",
    source: '{"key":"a","value":1}\n\n{"id":7}\n',
    message: /^line 3 has no "key" and "value": name the field that is the key with --key, .*: 1$/,
  },
  {
    what: "a key that is a number",
    source: '{"key":"a","value":1}\n{"key":7,"value":2}\n',
    message: /^line 2: its "key" is not a string: "--key key --value value" takes numbers too/,
  },
  {
    what: "a key that is too long",
    source: `{"key":"a","value":1}\n{"key":"${"k".repeat(1030)}","value":1}\n`,
    message: /^line 2: a key must have 1 to 1024 bytes, but this one has 1030; imported before it: 1$/,
  },
  {
    what: "a value that is too long",
    source: `{"key":"a","value":1}\n{"key":"b","value":"${"v".repeat(1_070_000)}"}\n`,
    message: /^line 2: a value has at most 1048576 bytes, this one has 1070000; imported before it: 1$/,
  },
  {
    what: "base64 that is none",
    source: '{"key":"a","value":1}\n{"key":"YQ==","value":"?","encoding":"base64"}\n',
    message:
      /^line 2: its "encoding" is not "base64", or its key or value is not valid base64; imported before it: 1$/,
  },
  {
    what: "an array that ends in the middle",
    source: '[{"key":"a","value":1},{"key":"b"',
    message: /^the array ends in the middle, in element 1 \(line 1\): .*; imported before it: 1$/,
  },
  {
    what: "text behind an array",
    source: '[{"key":"a","value":1}]\n{"key":"b","value":2}\n',
    message: /^line 2 comes after the end of the array: .*; imported before it: 1$/,
  },
])(
  "$what ends the import: it is named, and what stands before it stays",
  async ({ what, source, message }) => {
    const dataset = what.replaceAll(" ", "-").slice(0, 21);
    const result = await importInto(dataset, source);

    expect(result).toMatchObject({ code: 2, stdout: "" });
    expect(errorOf(result)).toMatchObject({
      code: "ERR_HOLDFAST_USAGE",
      message: expect.stringMatching(message),
    });
    expect(await scan(dataset)).toBe("a\t1\n");
  },
);

test("a packed table is imported, and its invalid rows are counted and listed", async () => {
  await writeFile(place.path("t.csv.gz"), Buffer.concat([gzipSync("id;n\na;1\nb\n"), gzipSync(";3\nd;4\n")]));
  await access.createDataset("packed");
  const call = ["import", url, "t.csv.gz", "--dataset", "packed", "--key", "id", "--skip-invalid", "--json"];

  const dry = await place.run([...call, "--dry-run", "--value", "n"]);
  expect(JSON.parse(dry.stdout)).toMatchObject({
    records: 2,
    skippedRecords: 2,
    sample: [{ key: "a", value: "1" }, { key: "d" }],
  });
  expect(await scan("packed")).toBe("");

  for (const skippedPath of ["t.csv.gz.skipped.jsonl", "t.csv.gz.skipped-2.jsonl"]) {
    expect(JSON.parse((await place.run(call)).stdout)).toMatchObject({
      records: 2,
      skippedRecords: 2,
      skippedPath,
    });
    const lines = (await readFile(place.path(skippedPath), "utf8")).trimEnd().split("\n");
    expect(lines.map((line): unknown => JSON.parse(line))).toEqual([
      { line: 3, text: "b", reason: expect.stringContaining("has 1 cell") },
      { line: 4, text: ";3", reason: expect.stringContaining('"id"') },
    ]);
  }
  expect(await scan("packed")).toBe('a\t{"id":"a","n":"1"}\nd\t{"id":"d","n":"4"}\n');
});

test("--skip-invalid hides neither a cut file nor a source without a valid record, and overwrites nothing", async () => {
  await writeFile(place.path("cut.gz"), gzipSync('{"id":1}\n').subarray(0, -4));
  await writeFile(place.path("none.jsonl"), '{"name":1}\n');
  const run = (...args: string[]) =>
    place.run(["import", url, ...args, "--key", "id", "--skip-invalid", "--dry-run"]);

  expect(await run("cut.gz")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("gzip data is cut off"),
  });
  expect(await run("none.jsonl")).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("no valid record"),
  });
  expect(await run("none.jsonl", "--skipped", "none.jsonl")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("already exists"),
  });
  expect(await run("none.jsonl", "--dataset", "nothing")).toMatchObject({ code: 3 });
});

test("parts of gzip behind zeros are not dropped, and zeros at the end are padding", async () => {
  const [first, zeros, second] = [gzipSync('{"id":1}\n'), Buffer.alloc(200_000), gzipSync('{"id":2}\n')];
  const run = async (...parts: Buffer[]) => {
    await writeFile(place.path("padded.gz"), Buffer.concat(parts));
    return await place.run(["import", url, "padded.gz", "--key", "id", "--dry-run"]);
  };

  for (const padding of [zeros, zeros.subarray(0, 3)]) {
    expect(await run(first, padding, second)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("more data follows"),
    });
    expect(await run(first, second, padding)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("would import 2 records"),
    });
  }
});

test("a small file that inflates to gigabytes is refused at its first record", async () => {
  const member = gzipSync(Buffer.alloc(1 << 20, "x "));
  await writeFile(place.path("bomb.json.gz"), Buffer.concat(Array.from({ length: 4096 }, () => member)));

  expect(await place.run(["import", url, "bomb.json.gz"])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("line 1 has more than"),
  });
});

test("a value that only a larger volume takes is named by its line, and skipped alone", async () => {
  const source = `key,value\na,1\nb,${"v".repeat(900_000)}\nc,3\n`;

  const result = await importInto("limited", source, "--skip-invalid");

  expect(result).toMatchObject({ code: 0, stderr: expect.stringMatching(/line 3: .* on this volume/) });
  expect(await scan("limited")).toBe("a\t1\nc\t3\n");
});

test("records that have expired do not vanish without a word", async () => {
  const result = await importInto("expired", '{"key":"a","value":1,"expiresAtMs":1600000000000}');

  expect(result).toMatchObject({ code: 0, stderr: expect.stringContaining("1 record has expired already") });
});

test("an empty source holds no records", async () => {
  const result = await importInto("empty", "");

  expect(JSON.parse(result.stdout)).toMatchObject({ records: 0 });
  expect(result.stderr).toContain("the source has no records");
});

test.each([
  { path: "missing.jsonl", reason: "ENOENT" },
  { path: ".", reason: "it is a directory" },
])("a source that cannot be read is told: $path", async ({ path, reason }) => {
  expect(await place.run(["import", url, path])).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`^holdfast: cannot read ${path}: ${reason}.*\\(ERR_HOLDFAST_FILE\\)\n$`),
  });
});

test("what is exported and imported again is the same, binary keys and values too", async () => {
  const records = [
    { key: "separators", value: "one\u2028two\u2029three\nfour\r\n" },
    { key: "empty", value: "" },
    { key: "expiring", value: "1", expiresAtMs: Date.now() + 3_600_000 },
    { key: "\uFEFFmark", value: "\uFEFF\uFFFD\u0000\\ud800 \u00a0" },
    { key: " spaces ", value: " 1.10 " },
    { key: "json", value: '{ "a": 9007199254740993, "a": 1e400, "b": "\\ud800" }' },
    { key: "long", value: "ä€😀".repeat(6000) },
    ...Array.from({ length: 200 }, (_, index) => ({
      key: Buffer.from([255, index]).toString("base64"),
      value: Buffer.from([index, 0, 128, 255]).toString("base64"),
      encoding: "base64",
    })),
  ];
  const lines = records.map((record) => JSON.stringify(record)).join("\n");
  expect(await importInto("source", lines)).toMatchObject({ code: 0 });

  expect(
    JSON.parse(await place.succeed(["export", url, "source.jsonl", "--dataset", "source", "--json"])),
  ).toEqual({ records: records.length, dataset: "source", path: "source.jsonl" });
  await access.createDataset("copy");
  await place.succeed(["import", url, "source.jsonl", "--dataset", "copy"]);

  const exported = await readFile(place.path("source.jsonl"), "utf8");
  const byKey = (a: { key: string }, b: { key: string }): number => (a.key < b.key ? -1 : 1);
  const parsed: { key: string }[] = exported
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(parsed.sort(byKey)).toEqual(records.sort(byKey));
  expect(await place.succeed(["export", url, "-", "--dataset", "copy"])).toBe(exported);
});

test("an export leaves ephemeral items out", async () => {
  const volume = await openPatientVolume(url);
  try {
    await (
      await volume.createDataset("living")
    ).batch([
      { key: "a", value: "1", ephemeral: true },
      { key: "b", value: "2" },
    ]);

    expect(await place.succeed(["export", url, "-", "--dataset", "living"])).toBe(
      '{"key":"b","value":"2"}\n',
    );
  } finally {
    await volume.close();
  }
});

test("an export writes over nothing, and leaves nothing behind when it fails", async () => {
  await writeFile(place.path("mine.txt"), "mine");

  expect(await place.run(["export", url, "mine.txt"])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("cannot write mine.txt: it already exists: give the name of a new file"),
  });
  expect(await place.run(["export", url, "new.jsonl", "--dataset", "nothing"])).toMatchObject({ code: 3 });
  expect(await readFile(place.path("mine.txt"), "utf8")).toBe("mine");
  await expect(readFile(place.path("new.jsonl"))).rejects.toThrow("ENOENT");
});

test.each([
  { signal: "SIGINT", code: 130 },
  { signal: "SIGTERM", code: 143 },
] as const)("$signal ends an import in order, with exit code $code", async ({ signal, code }) => {
  const child = place.spawn(["import", url, "-", "--dataset", "main", "--batch", "1", "--json"]);
  let stderr = "";
  child.stderr?.on("data", (text) => (stderr += String(text)));
  // The source has no end; once these are there, the import waits for more.
  child.stdin?.write(`{"key":"${signal}-1","value":1}\n{"key":"${signal}-2","value":2}\n`);
  await waitForItem(`${signal}-1`);

  child.kill(signal);
  await once(child, "close");

  expect({ code: child.exitCode, signal: child.signalCode }).toEqual({ code, signal: null });
  expect(JSON.parse(stderr)).toEqual({
    error: {
      code: "ERR_HOLDFAST_INTERRUPTED",
      message: expect.stringMatching(`^ended by ${signal}; imported before it: at least [12]$`),
    },
  });
});

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

/** Resolves once others see an item. */
async function waitForItem(key: string): Promise<void> {
  while ((await access.get("main", key)) === undefined);
}
