import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { inspect } from "node:util";
import { whyNoMounts } from "@holdfast/fuse";
import { MemberProcess, useWorkplace } from "@holdfast/workplace";
import { beforeAll, expect, onTestFinished, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { connect, makeVolume, openOrigin, openVolume } from "../../src/index.ts";

const place = useWorkplace();
const KEY = `shop:${"sesame".repeat(7)}x`;
const NBD = "nbd://ada:se/sesame@127.0.0.1:1/disk";

beforeAll(async () => void (await place.volume("v.hf")));

function commandLineOf(pid: unknown): Promise<string> {
  return readFile(`/proc/${String(pid)}/cmdline`, "utf8");
}

/** A cache whose origin answers only with the password. Gives the options that name it. */
async function privateCache(store: string): Promise<readonly string[]> {
  const server = createServer(({ headers }, response) => {
    const isKnown =
      headers.authorization === `Basic ${btoa("ada:sesame")}` && headers["x-token"] === "sesame";
    response.writeHead(isKnown ? 200 : 403).end("content");
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await place.succeed(["cache", "create", "v.hf", store, "--origin", `http://${host}/#private`]);
  return [`--origin=http://ada:sesame@${host}/?signature=sesame`, "--header", "X-Token: sesame"];
}

test("fill keeps its password, query and header out of the list of processes, and still sends them", async () => {
  const words = await privateCache("filled");
  const fill = new MemberProcess(
    place.spawn(["fill", "v.hf", "filled", "--json", "--log-level", "debug", ...words]),
  );
  await fill.started;

  expect(await commandLineOf(fill.child.pid)).toMatch(
    /^holdfast fill v\.hf filled .*--origin=http:\/\/\*\*\*@.*signature=\*\*\* --header X-Token: \*\*\*\0+$/,
  );
  expect(await place.succeed(["object", "get", "v.hf", "filled", "a", "--quiet"])).toBe("content");
  expect(JSON.stringify(await fill.end("SIGTERM"))).not.toContain("sesame");
});

test("a password has left the list of processes before the command looks for a member", async () => {
  // The command first asks whether its path is a folder.
  const spy = `const fs = require("node:fs"), { statSync } = fs;
    fs.statSync = (path, ...rest) => {
      if (path === "v.hf") process.exit(fs.readFileSync("/proc/self/cmdline").includes("sesame") ? 41 : 42);
      return statSync(path, ...rest);
    };`;
  await writeFile(place.path("spy.cjs"), spy);

  const child = place.spawn(["get", "v.hf", NBD], { env: { NODE_OPTIONS: "--require ./spy.cjs" } });

  expect(await once(child, "exit")).toEqual([42, null]);
});

test("neither process of a mount shows the password", async ({ skip }) => {
  skip(whyNoMounts() !== undefined, whyNoMounts());
  await mkdir(place.path("m"));
  const words = await privateCache("mounted");
  const mount = new MemberProcess(place.spawn(["mount", "v.hf", "mounted", "m", "--json", ...words]));
  const servingPid: unknown = Reflect.get(await mount.started, "servingPid");

  const lines = await Promise.all([mount.child.pid, servingPid].map(commandLineOf));
  const { stdout } = await place.shell("cat m/a");
  await mount.end("SIGTERM");

  expect(lines.join()).not.toContain("sesame");
  expect(stdout).toBe("content");
});

const MISTAKES = [
  ["status", NBD],
  ["status", "nbds://ada:sesame%@127.0.0.1:1/disk?tls-psk-file=k"],
  ["status", "nbd://127.0.0.1:1/disk?password=sesame%"],
  ["status", `nbds://127.0.0.1:1/disk?tls-psk-file=${KEY}`],
  ["status", "ndb://ada:sesame sesame@127.0.0.1:1/disk"],
  ["status", "ada:sesame@127.0.0.1:1/disk"],
  ["status", KEY],
  ["status", "nbd://127.0.0.1:1/sesame@127.0.0.1"],
  ["status", "nbd://127.0.0.1:1?sesame@127.0.0.1"],
  ["status", "nbd://127.0.0.1:1/sesame%@127.0.0.1"],
  ["get", "tls://127.0.0.1:1/sesame@127.0.0.1", "a"],
  ["mkfs", NBD, "--size", "16M"],
  ["run", NBD],
  ["check", NBD],
  ["unit", NBD],
  ["backup", NBD, "file"],
  ["get", `tls://${KEY}@127.0.0.1:1`, "a"],
  ["run", "v.hf", "--listen", "tls://ada:sesame@127.0.0.1:1"],
  ["run", "v.hf", "--http", "http://ada:sesame@127.0.0.1:1"],
  ["replicate", "v.hf", "tls://ada:sesame@127.0.0.1:1"],
  ["replicate", "v.hf", "tls://ada:se/sesame@127.0.0.1"],
  ["replicate", "v.hf", "ssh://ada:sesame@127.0.0.1:1/a.hf"],
  ["replicate", NBD, "a.hf"],
  ["replicate", "v.hf", "tls://ada@127.0.0.1:1", "--key-file", "sesame".repeat(8)],
  ["fill", "v.hf", "a", "--orign=http://ada:sesame@127.0.0.1:1/"],
  ["fill", "v.hf", "a", "--headr=X-Token: sesame"],
  ["fill", "v.hf", "a", "--header X-Token: sesame"],
  ["get", "v.hf", "a", "--password=sesame"],
  ["get", "v.hf", "a", "-psesame"],
  ["get", "v.hf", "a", "--wait", KEY],
  ["client", "add", "clients.yaml", KEY, "--read", "main"],
  ["http://ada:sesame@127.0.0.1:1/"],
];

test.each(MISTAKES.map((words) => [words]))("the error of %j shows no secret", async (words) => {
  const env = { XDG_STATE_HOME: place.path("state"), HOLDFAST_KEY: KEY };

  const { code, stdout, stderr } = await place.run(words, { env });

  expect([code === 1 || code === 2, stderr]).toEqual([true, expect.stringContaining("ERR_HOLDFAST_")]);
  expect(stdout + stderr).not.toContain("sesame");
  expect((await place.shell("grep -rs sesame state")).stdout).toBe("");
});

test("a key in HOLDFAST_KEY_FILE is not repeated, and a mistyped path is", async () => {
  const errorWith = async (path: string): Promise<string> =>
    (await place.run(["get", "tls://127.0.0.1:1", "a"], { env: { HOLDFAST_KEY_FILE: path } })).stderr;

  expect(await errorWith(KEY)).toMatch(/^holdfast: cannot read \*\*\*: .*give the path of the key's file/);
  expect(await errorWith("keys/shop.key")).toContain("cannot read keys/shop.key: ENOENT");
});

test("an item's key that looks like an address is quoted as it is", async () => {
  expect((await place.run(["get", "v.hf", "user:ada@example.org"])).stderr).toContain("user:ada@example.org");
});

test.each([
  () => openVolume(NBD),
  () => openVolume("nbd://127.0.0.1:1?sesame@127.0.0.1"),
  () => makeVolume(NBD, { sizeBytes: 16n << 20n }),
  () => openVolume(place.path("v.hf"), { listen: "tls://ada:se/sesame@127.0.0.1:1" }),
  () => connect("tls://ada:sesame@127.0.0.1:1", { key: KEY }),
  () => connect("tls://127.0.0.1:1", KEY as never),
])("the error of call %# of the library has no secret in any of its fields", async (call) => {
  const error: unknown = await (async () => await call())().catch((thrown: unknown) => thrown);

  expect(error).toBeInstanceOf(Error);
  expect(inspect(error, { depth: null })).not.toContain("sesame");
});

test.each([
  "ada:sesame@127.0.0.1/files",
  "ada_l:sesame@127.0.0.1/files",
  "a:se/sesame@127.0.0.1/files",
  "ada@example.org:sesame@127.0.0.1",
  "//ada:sesame@127.0.0.1/files",
  "sesame@127.0.0.1/files",
  "127.0.0.1/files?token=sesame",
  " http://ada:sesame@127.0.0.1/",
  "http//ada:sesame@127.0.0.1/",
  "volume:nbd+unix://ada:sesame@/disk?socket=/a#files",
  "volume:a_b:sesame@127.0.0.1#files",
])("the origin %j is refused, not stored as a path", (address) => {
  expect(() => openOrigin(address)).toThrow(RangeError);
  expect(() => openOrigin(address)).not.toThrow(/sesame/);
});

test.each(["./ada@example.org", "/srv/a:b@c", "node_modules/@scope"])(
  "the directory %s is an origin",
  (path) => {
    expect(openOrigin(path).address).toMatch(/^file:\/\/\//);
  },
);
