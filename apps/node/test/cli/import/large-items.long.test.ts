import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const MIB = 1024 * 1024;
const place = useWorkplace();

test("the longest keys and values pass import and export, at rest and through a running member", async () => {
  const url = await place.volume("volume.hf", 256n << 20n);
  const [first, second] = ["k".repeat(1024), `${"k".repeat(1023)}l`];
  const binary = Buffer.alloc(MIB, 0xfe).toString("base64");
  const input = [
    // Each of these bytes is escaped in six.
    { key: first, value: "\u0001".repeat(MIB) },
    { key: Buffer.from(second).toString("base64"), value: binary, encoding: "base64" },
  ]
    .map((record) => `${JSON.stringify(record)}\n`)
    .join("");
  const member = await place.member(url);

  await place.succeed(["import", url, "-"], { input, isNewProcess: true });

  expect((await place.succeed(["export", url, "-"], { isNewProcess: true })) === input).toBe(true);
  await member.end("SIGTERM");
  expect((await place.succeed(["get", url, first])) === "\u0001".repeat(MIB)).toBe(true);
});
