import { spawnSync } from "node:child_process";
import { cp, open, stat, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { superOf } from "@holdfast/volume-node/light";
import { type MemberProcess, useWorkplace } from "@holdfast/workplace";
import { beforeAll, expect, test } from "vitest";
import { proofOf } from "../src/cli/shortcut/shortcut-client.ts";

/** All that `get` may load: each further module costs it about a millisecond. */
const MODULES = ["main.js", "cli/shortcut/shortcut-client.js", "access/admin/socket-places.js"];

const place = useWorkplace();
let member: MemberProcess;

beforeAll(async () => {
  member = await place.member(await place.volume("v.hf"));
  await place.succeed(["put", "v.hf", "ada", "1815"]);
  await place.succeed(["put", "v.hf", "long", "-"], { input: "x".repeat(200_000) });
  for (const name of MODULES)
    await cp(new URL(`../dist/${name}`, import.meta.url), place.path(`lean/${name}`));
  await writeFile(place.path("lean/package.json"), '{"type":"module"}');
});

/** What the member sends back for these bytes. */
async function replyTo(request: (proof: string) => string): Promise<string> {
  const path = (await member.started).socket.replace(/^unix:(.*)sock$/, "$1get");
  const proof = proofOf("command", (await superOf(place.path("v.hf"))).superBlock.key, path);
  return new Promise((resolve, reject) => {
    let reply = "";
    const socket = connect(path).on("error", reject);
    socket.on("data", (bytes) => (reply += String(bytes))).on("close", () => resolve(reply));
    socket.write(`${request(proof)}\n`);
  });
}

// A busy machine may keep the member silent for so long that the command turns to the modules that are missing here.
test.for(["long", "616461 --key-encoding hex --dataset=main --json", "ada nobody"])(
  "get through a running member needs three modules, and prints what the whole program does: %s",
  { retry: 2 },
  async (line) => {
    const words = ["get", "v.hf", ...line.split(" ")];

    const { status, stdout, stderr } = spawnSync(process.execPath, ["lean/main.js", ...words], {
      cwd: place.directory,
      encoding: "utf8",
    });

    expect(await place.run(words)).toMatchObject({ code: status, stdout, stderr });
  },
);

test("those modules stay small", async () => {
  const files = await Promise.all(MODULES.map((name) => stat(place.path(`lean/${name}`))));

  expect(files.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(12_000);
});

test("the member declines what is no plain get with a proof, and goes on", async () => {
  const call = (...words: readonly unknown[]): string => JSON.stringify({ words: ["v.hf", ...words] });
  const declined = [
    "",
    "null",
    "{",
    call(7),
    call("--help"),
    call("ada", "--wait", "x"),
    call(...Array(9).fill("ada")),
    call("ada") + " ".repeat(17_000),
  ];

  for (const text of declined) expect(await replyTo((proof) => proof + text)).toBe("");
  expect(await replyTo(() => "0".repeat(64) + call("ada"))).toBe("");
  expect(await replyTo((proof) => proof + call("ada"))).toMatch(/\n1815$/);
});

test("a reader that goes is no failure, a full disk is one", async () => {
  const { stdout, stderr } = await place.shell(`set -o pipefail
    holdfast get v.hf long | head -c 1; echo " $?"
    holdfast get v.hf ada > /dev/full; echo $?`);

  expect({ stdout, stderr }).toEqual({ stdout: "x 0\n1\n", stderr: expect.stringContaining("ENOSPC") });
});

test("a damaged copy of the super block is still told", async () => {
  const file = await open(place.path("v.hf"), "r+");
  await file.write("damage", (await file.stat()).size - 100);
  await file.close();

  expect(await place.run(["get", "v.hf", "ada"], { isNewProcess: true })).toMatchObject({
    stdout: "1815",
    stderr: expect.stringContaining("is damaged; its copy is used"),
  });
});

test("the socket of a killed member does not keep get from its answer", async () => {
  await member.end("SIGKILL");

  expect(await place.run(["get", "v.hf", "ada"], { isNewProcess: true })).toMatchObject({
    code: 0,
    stdout: "1815",
  });
});
