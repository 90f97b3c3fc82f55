/* Only child processes open these volumes, because the disk's requests pass through this one. */
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BLOCK_BYTES } from "@holdfast/environment";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from "vitest";
import { canMountDisks, moduleBeside, MountedDisk, volumeIn } from "../src/index.ts";

/** The keys "k…" are in a segment, and the keys "j…" in the journal of a dead member. */
const PRELUDE = `
  import { open } from ${JSON.stringify(moduleBeside(inject("command")))};
  const keys = Array.from({ length: 1500 }, (_, index) => "k" + (1000 + index));
  const lateKeys = ["j1", "j2", "j3"];
  const valueOf = (key) => ("<" + key + ">").padEnd(1000, ".");
  const contentOf = (name) => ("<" + name + ">").padStart(300_000, ".");
  let db = await open(process.argv[1]);
  const files = await db.objects("files");`;

const WRITE = `
  await db.batch(keys.map((key) => ({ key, value: valueOf(key) })));
  for (const name of ["first", "second"]) await files.put(name, contentOf(name));
  await db.close();
  db = await open(process.argv[1]);
  for (const key of lateKeys) await db.put(key, valueOf(key));
  process.kill(process.pid, "SIGKILL");`;

const LIST_MISSING = `
  const missing = [];
  for (const key of [...lateKeys, ...keys])
    if ((await db.get(key).catch(String)) !== valueOf(key)) missing.push(key);
  for (const name of ["first", "second"])
    if (Buffer.from(await files.read(name).catch(String)).toString() !== contentOf(name)) missing.push(name);
  console.log(JSON.stringify(missing));
  await db.close();`;

/** Types of blocks, and the offset of that field (docs/internals/formats/blocks-and-frames.md). */
const TYPES = { splitter: [4], record: [6, 12], treeNode: [7], footer: [8] };
const TYPE_OFFSET = 48;

/** A program that hangs must end before its test does, or the disk cannot be unmounted. */
const PROGRAM_MS = 100_000;

type Kind = "folder" | "file";

interface Finding {
  readonly part: string;
  readonly lostRowsCount?: number;
  readonly items?: readonly { readonly from: string; readonly to: string }[];
}

let directory: string;
let disk: MountedDisk;
/** The volume of the running test, before its damage. */
let image: Buffer;

function run(
  program: string,
  ...words: string[]
): Promise<{ code: unknown; stdout: string; stderr: string }> {
  return new Promise((resolve) => {
    execFile(program, words, { timeout: PROGRAM_MS, killSignal: "SIGKILL" }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, stdout, stderr }),
    );
  });
}

const holdfast = (...words: string[]) => run(process.execPath, inject("command"), ...words);
const script = (text: string, url: string) =>
  run(process.execPath, "--input-type=module", "-e", PRELUDE + text, url);

async function succeed(running: ReturnType<typeof run>): Promise<string> {
  const { code, stdout, stderr } = await running;
  if (code !== 0) throw new Error(`exit code ${String(code)}: ${stdout}${stderr}`);
  return stdout;
}

async function missingIn(url: string): Promise<string[]> {
  return JSON.parse(await succeed(script(LIST_MISSING, url)));
}

async function findingsIn(url: string): Promise<Finding[]> {
  return JSON.parse((await holdfast("check", url, "--json")).stdout).findings;
}

function blocksOf(type: keyof typeof TYPES): number[] {
  return Array.from({ length: image.length / BLOCK_BYTES }, (_, block) => block).filter((block) => {
    const bytes = image.subarray(block * BLOCK_BYTES);
    return bytes.toString("latin1", 4, 8) === "HFB1" && TYPES[type].includes(bytes.readUInt16LE(TYPE_OFFSET));
  });
}

/** By term, then by sequence number. */
function newest(type: keyof typeof TYPES): number {
  const field = (block: number, offset: number): number => image.readUInt32LE(block * BLOCK_BYTES + offset);
  return (
    blocksOf(type)
      .toSorted((a, b) => field(a, 24) - field(b, 24) || field(a, 40) - field(b, 40))
      .at(-1) ?? -1
  );
}

const blockWith = (name: string): number => Math.floor(image.indexOf(`<${name}>`) / BLOCK_BYTES);

/** In a data block values follow each other. In the journal that had them before, keys stand between them. */
const dataBlockWith = (prefix: string): number => Math.floor(image.indexOf(`.""<${prefix}`) / BLOCK_BYTES);

const footer = (): number => blocksOf("footer").find((block) => block > dataBlockWith("k17")) ?? -1;

/** A copy of a prepared volume with one unreadable block, which the page cache still has. */
async function spoiled(kind: Kind, choose: () => number): Promise<{ url: string; path: string }> {
  const url = join(await mkdtemp(join(disk.path, "trial-")), kind);
  const path = kind === "folder" ? volumeIn(url) : url;
  onTestFinished(async () => {
    disk.device.badSectors.clear();
    await rm(url, { recursive: true });
  });
  await succeed(run("cp", "-a", "--sparse=always", join(directory, kind), url));
  image = await readFile(path);
  await disk.spoil(path, choose());
  return { url, path };
}

/** Empties the cache, and reads the file as an operator does who saves a copy. That leaves large folios. */
async function reload(path: string): Promise<void> {
  await succeed(run("dd", `if=${path}`, "iflag=nocache", "count=0"));
  await run("dd", `if=${path}`, "of=/dev/null", "bs=256K", "conv=noerror,sync");
}

async function unreadable(kind: Kind, choose: () => number): Promise<string> {
  const { url, path } = await spoiled(kind, choose);
  await reload(path);
  return url;
}

function printRow(what: string, findings: readonly Finding[], lost: readonly string[]): void {
  const named = findings.map(({ part, items = [], lostRowsCount }) =>
    [part, ...items.map(({ from, to }) => `${from} to ${to} (${lostRowsCount} rows)`)].join(" "),
  );
  process.stdout.write(`${what}: named [${named.join()}], lost [${lost.join()}]\n`);
}

describe.skipIf(!canMountDisks())("one unreadable block under ext4", () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "holdfast-faults-"));
    disk = await MountedDisk.make(directory, { hasBadSectors: true });
    await succeed(holdfast("mkfs", join(directory, "file"), "--size", "64M"));
    await Promise.all(["folder", "file"].map((kind) => script(WRITE, join(directory, kind))));
  });

  afterAll(async () => {
    await disk[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  test.each([
    ["a data block", "folder", () => dataBlockWith("k17")],
    ["a data block near the index", "file", () => footer() - 8],
  ] as const)("in %s of a %s costs only the keys that check names", async (what, kind, choose) => {
    const url = await unreadable(kind, choose);

    const [failed, findings] = [await missingIn(url), await findingsIn(url)];
    await succeed(holdfast("repair", url));
    const lost = await missingIn(url);

    printRow(what, findings, lost);
    const { from = "", to = "" } = findings[0]?.items?.[0] ?? {};
    expect(findings).toMatchObject([{ lostRowsCount: lost.length }]);
    expect(lost).toHaveLength(Number(to.slice(1)) - Number(from.slice(1)) - 1);
    expect(lost).toEqual(failed.filter((key) => from < key && key < to));
    expect(failed).toEqual(lost);
  });

  test.each([
    ["an index", () => footer() - 1, ["segment"], []],
    ["a footer", footer, ["segment"], []],
    ["an object", () => blockWith("first"), ["object"], ["first"]],
  ])("in %s costs nothing else", async (what, choose, parts, expected) => {
    const url = await unreadable("folder", choose);

    const findings = await findingsIn(url);
    await succeed(holdfast("repair", url));
    const lost = await missingIn(url);

    printRow(what, findings, lost);
    expect({ parts: findings.map(({ part }) => part), lost }).toEqual({ parts, lost: expected });
  });

  test.each([
    ["the unused part of a dead member's journal", () => blockWith("j3") + 5, []],
    ["a super block", () => 16, ["super"]],
    ["the newest record", () => newest("record"), ["terms"]],
    ["a term slot", () => newest("splitter"), ["terms"]],
    ["the hints", () => 70, []],
    ["block 0", () => 0, []],
    ["free space beside an object", () => blockWith("second") + 2, []],
  ])("in %s needs no repair, and stops no backup", async (what, choose, parts) => {
    const url = await unreadable("folder", choose);

    const [findings, lost] = [await findingsIn(url), await missingIn(url)];
    await succeed(holdfast("backup", url, join(directory, "backup"), "--force"));

    printRow(what, findings, lost);
    expect({ parts: findings.map(({ part }) => part), lost }).toEqual({ parts, lost: [] });
  });

  test("in an entry of a dead member's journal stops programs until a repair gives up that entry", async () => {
    const url = await unreadable("folder", () => blockWith("j2"));

    const [{ stderr }, findings] = [await script('await db.get("j1");', url), await findingsIn(url)];
    await succeed(holdfast("repair", url));
    const lost = await missingIn(url);

    printRow("an entry of a dead member's journal", findings, lost);
    expect(stderr).toContain("holdfast repair");
    expect({ findings, lost }).toMatchObject({ findings: [{ part: "journal" }], lost: ["j2"] });
  });

  test("in a tree node is beyond a repair, which discards nothing", async () => {
    const url = await unreadable("folder", () => newest("treeNode"));

    const findings = await findingsIn(url);
    const { code } = await holdfast("repair", url, "--wait", "2");
    disk.device.badSectors.clear();
    const lost = await missingIn(url);

    printRow("a tree node, once it is readable again", findings, lost);
    expect(findings).toMatchObject([{ part: "tree" }]);
    expect([0, 2]).not.toContain(code);
    expect(lost).toEqual([]);
  });

  test.each([
    ["a data block", "folder", () => dataBlockWith("k17")],
    ["a data block", "file", () => dataBlockWith("k17")],
    ["a journal", "folder", () => blockWith("j2")],
  ] as const)("in %s of a %s is repaired from the page cache", async (_what, kind, choose) => {
    const { url, path } = await spoiled(kind, choose);

    const report = JSON.parse(await succeed(holdfast("repair", url, "--json")));
    await reload(path);

    expect(report).toMatchObject({ items: [], journals: [] });
    expect(await missingIn(url)).toEqual([]);
  });

  test("in an object that the page cache still has is reported, and the object stays", async () => {
    const { url } = await spoiled("folder", () => blockWith("first"));

    const { stdout } = await holdfast("repair", url, "--json");

    expect(JSON.parse(stdout)).toMatchObject({ objects: [], remaining: [{ object: { name: "first" } }] });
    expect(await missingIn(url)).toEqual([]);
  });
});
