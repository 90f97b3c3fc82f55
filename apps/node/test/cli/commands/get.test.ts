import { open } from "node:fs/promises";
import { openHere } from "@holdfast/database/test/stage";
import { type MemberProcess, newFolder, useWorkplace } from "@holdfast/workplace";
import { beforeAll, expect, test } from "vitest";

const place = useWorkplace();
let member: MemberProcess;

beforeAll(async () => {
  member = await place.member(await place.volume("v.hf"));
  await place.succeed(["put", "v.hf", "ada", "1815"]);
  await place.succeed(["put", "v.hf", "long", "-"], { input: "x".repeat(200_000) });
});

test.for([
  ["long", 0, /^x{200000}$/],
  ["616461 --key-encoding hex --dataset=main --json", 0, /"value":"1815"/],
  ["ada nobody", 3, /^ada\s1815\n$/],
] as const)("get through a running member prints the items that exist: %s", async ([line, code, output]) => {
  const result = await place.run(["get", "v.hf", ...line.split(" ")]);

  expect(result).toMatchObject({ code, stdout: expect.stringMatching(output) });
});

test.for([
  ["items", 200],
  ["items", 600],
  ["records", 200],
] as const)("get never shows half of a batch: %s, %i keys", { tags: "long" }, async ([kind, count]) => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const items = kind === "items" ? await db.dataset(kind) : await db.collection(kind);
  const keys = Array.from({ length: count }, (_, index) => `k${index}`);
  const write = (round: number) => items.batch(keys.map((key) => ({ key, value: { round } })));
  await write(0);
  const reading = { isDone: false };
  const writing = (async () => {
    for (let round = 1; !reading.isDone; round += 1) await write(round);
  })();

  const printed = await place
    .succeed(["get", folder, ...keys, "--dataset", kind])
    .finally(() => (reading.isDone = true));
  await writing;

  const values = printed
    .trimEnd()
    .split("\n")
    .map((line) => line.split("\t")[1]);
  expect([values.length, new Set(values).size]).toEqual([count, 1]);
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
