import { once } from "node:events";
import { appendFile, mkdir, readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, keepDefaultTimes, MemberProcess, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { withByteProgress } from "../../../src/cli/output/byte-progress.ts";
import { openInput } from "../../../src/cli/input/object-input.ts";
import { openOutput } from "../../../src/cli/output/object-output.ts";
import type { ObjectStore, Volume } from "../../../src/index.ts";
import { captureOutput, runHere } from "../../run-here.ts";

const place = useWorkplace();
const CONTENT = Buffer.alloc((2 << 20) + 5, "0123456");
const { signal } = new AbortController();
let url: string;
let volume: Volume;
let files: ObjectStore;

beforeAll(async () => {
  url = await place.volume("objects.hf");
  volume = await openPatientVolume(url);
  files = await volume.objects("files");
  await files.put("large", CONTENT);
  await writeFile(place.path("source"), CONTENT);
});
afterAll(() => volume.close());

test("a file comes back equal, without a running member", async () => {
  const alone = await place.volume("alone.hf");

  const put = await runHere([
    "object",
    "put",
    alone,
    "new",
    "a/b",
    place.path("source"),
    "--sha256",
    "auto",
    "--json",
  ]);
  const get = await runHere(["object", "get", alone, "new", "a/b", place.path("copy")]);

  expect(JSON.parse(put.stdout)).toMatchObject({
    store: "new",
    name: "a/b",
    size: CONTENT.length,
    sha256: expect.any(String),
  });
  expect(get.stdout).toMatch(/^read "a\/b": 2.0 MiB/);
  expect(CONTENT.equals(await readFile(place.path("copy")))).toBe(true);
});

test("put and get work in pipes, and get ends in peace when its reader does", async () => {
  const result = await place.shell(`set -o pipefail
    holdfast object get ${url} files large --range 2- | head -c 4 | holdfast object put ${url} files piped --quiet`);

  expect(result).toMatchObject({ code: 0, stdout: "", stderr: "" });
  expect(Buffer.from(await files.read("piped")).toString()).toBe("2345");
});

test("Ctrl-C ends a put whose input stands still, and leaves no object", async () => {
  const child = place.spawn(["object", "put", url, "files", "unfinished"]);
  await new Promise((resolve) => child.stdin?.write(CONTENT, resolve));

  child.kill("SIGINT");

  expect(await once(child, "exit")).toEqual([130, null]);
  expect(await files.stat("unfinished")).toBeUndefined();
});

test("a file that changes while it is read is refused", async () => {
  await writeFile(place.path("growing"), "first");
  const input = openInput(place.path("growing"));

  await appendFile(place.path("growing"), "second");

  await expect(buffer(input.chunks(signal))).rejects.toThrow("changed while it was read");
});

test("a get that fails half-way leaves the former file and nothing else", async () => {
  await mkdir(place.path("out"));
  await writeFile(place.path("out/file"), "former");
  const output = await openOutput(place.path("out/file"), url);
  async function* half(): AsyncIterable<Uint8Array> {
    yield Buffer.from("half");
    throw new Error("damaged");
  }

  await expect(output(half(), signal)).rejects.toThrow("damaged");

  expect(await readdir(place.path("out"))).toEqual(["file"]);
  expect(await readFile(place.path("out/file"), "utf8")).toBe("former");
});

test("a replaced file keeps its mode and the links to it", async () => {
  await writeFile(place.path("kept"), "former", { mode: 0o700 });
  await symlink("kept", place.path("link"));

  await (
    await openOutput(place.path("link"), url)
  )(Readable.from([Buffer.from("new")]), signal);

  expect(await readFile(place.path("kept"), "utf8")).toBe("new");
  expect((await stat(place.path("kept"))).mode & 0o777).toBe(0o700);
});

test("list and stat show control characters by their numbers, and JSON keeps them", async () => {
  const name = "odd\u001B[2J\n";
  await files.put(name, "abc");

  expect((await runHere(["object", "list", url, "files", "odd"])).stdout).toMatch(
    /^\S+Z +3 {2}odd\\u\{1b\}\[2J\\u\{a\}\n$/,
  );
  expect((await runHere(["object", "stat", url, "files", name])).stdout).toContain(String.raw`odd\u{1b}`);
  expect(
    JSON.parse((await runHere(["object", "list", url, "files", "--prefix", "odd", "--json"])).stdout),
  ).toMatchObject({ name });
});

test("rm deletes what exists and tells what does not", async () => {
  await files.put("doomed", "");

  const result = await runHere(["object", "rm", url, "files", "missing", "doomed", "doomed", "--json"]);

  expect(result.code).toBe(3);
  expect(JSON.parse(result.stdout)).toEqual({ store: "files", deleted: ["doomed"], missing: ["missing"] });
  expect(await runHere(["object", "rm", url, "files", "doomed", "--force"])).toMatchObject({ code: 0 });
});

test("destroy removes a store from the list", async () => {
  await volume.objects("doomed");

  await runHere(["object", "destroy", url, "doomed", "--yes"]);

  expect((await runHere(["object", "list", url])).stdout).toMatch(/^STORE .*\nfiles .*\n$/);
});

test.each([
  ["object get URL files missing", 3, "does not exist"],
  ["object stat URL typo large", 3, '"typo"'],
  ["object get URL files large --range 5-1", 2, "is not a range"],
  ["object get URL files large --range 9999999-", 2, "has only 2097157 bytes"],
  ["object get URL files large URL", 1, "it is the volume itself"],
  ["object get URL files large .", 1, "it is a directory"],
  ["object put URL files large /dev/null --if-absent", 1, "exists"],
  ["object put URL files large /dev/null --sha256 abc", 2, "64 hexadecimal digits"],
  ["object destroy URL files", 2, "add --yes"],
  ["object destroy URL typo --yes", 3, "does not exist"],
  ["object stat URL  large", 2, "the store is an empty string"],
  ["cache drop URL files", 1, "is not a cache"],
  ["cache warm URL files", 2, "either names of objects or --prefix"],
  ["fill URL files --header a:b", 2, "need --origin"],
  ["serve URL files --http 127.0.0.1:99999", 2, "is not an HTTP address"],
  ["serve URL --http 0 --root typo --log-level silent", 3, '"typo"'],
])("holdfast %s ends with %i", async (line, code, message) => {
  const result = await runHere([...line.split(" ").map((word) => word.replace("URL", url)), "--json"]);

  expect(result).toMatchObject({ code, stdout: "" });
  expect(errorOf(result).message).toContain(message);
});

test("a long transfer tells its progress and rate", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());

  const { stderr } = await captureOutput(() =>
    withByteProgress("name", { isQuiet: false, isJson: false }, async (report) => {
      report({ doneBytes: 5 << 20, totalBytes: 20 << 20 });
      vi.advanceTimersByTime(5000);
    }),
  );

  expect(stderr).toBe("name: 5 MiB of 20 MiB (25 %), 1 MiB/s, 15 s left\n");
});

test("serve without names publishes nothing, and lists a store only with --list", async () => {
  const unnamed = await runHere(["serve", url, "--http", "0"]);
  const statuses: number[] = [];
  for (const flags of [[], ["--list"]]) {
    const server = new MemberProcess(place.spawn(["serve", url, "files", "--http", "0", "--json", ...flags]));
    statuses.push((await fetch(`${Reflect.get(await server.started, "url")}files/`)).status);
    await server.end("SIGTERM");
  }

  expect(unnamed).toMatchObject({ code: 2, stderr: expect.stringContaining("name the stores") });
  expect(statuses).toEqual([404, 200]);
});

test("serve tells its address, keeps its port, and ends in order", async () => {
  const server = new MemberProcess(place.spawn(["serve", url, "files", "--http", "0", "--json"]));
  const address: string = Reflect.get(await server.started, "url");

  const response = await fetch(`${address}files/large`, { headers: { range: "bytes=1-3" } });
  const second = await runHere(["serve", url, "files", "--http", address, "--json", "--log-level", "silent"]);

  expect(await response.text()).toBe("123");
  expect(errorOf(second).code).toBe("ERR_HOLDFAST_ADDRESS_IN_USE");
  expect(await server.end("SIGTERM")).toMatchObject({ code: 0 });
});

test("a put that loses its server gives up after --wait, also when it leaves", async () => {
  keepDefaultTimes();
  const pair = place.path("pair.hf");
  await runHere(["mkfs", pair, "--size", "32M", "--votes", "2"]);
  const voters = await Promise.all([place.member(pair), place.member(pair)]);
  // It must join within this time, too.
  const put = place.spawn(["object", "put", pair, "files", "name", "--wait", "10"]);
  const [exit, stderr] = [once(put, "exit"), put.stderr?.toArray()];
  await new Promise((resolve) => put.stdin?.write(CONTENT, resolve));

  // Between two kills, the put and the second voter could elect a server.
  for (const signal of ["SIGSTOP", "SIGKILL"] as const) for (const { child } of voters) child.kill(signal);
  // A put that has got all its blocks by now would only wait for more input.
  put.stdin?.end();

  expect(await exit).toEqual([4, null]);
  expect(String(await stderr)).toMatch(/cannot close the volume cleanly: .*within 10 s/);
});
