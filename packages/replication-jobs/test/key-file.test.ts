import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readKeyFile } from "../src/sides/key-file.ts";

let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-keys-"));
});
afterAll(() => rm(folder, { recursive: true }));

async function readKey(content: string | Uint8Array): Promise<Buffer> {
  const path = join(folder, "key");
  await writeFile(path, content);
  return Buffer.from(await readKeyFile(path));
}

const KEY = "0123456789abcdef\nfedcba9876543210";

test.each([
  ["a byte order mark and CRLF", `\uFEFF${KEY.replace("\n", "\r\n")}\r\n`],
  ["a blank line before it", `\n  ${KEY}\n`],
  ["UTF-16, as PowerShell writes it", Buffer.from(`\uFEFF${KEY}\r\n`, "utf16le")],
  ["UTF-16 with the high byte first", Buffer.from(`\uFEFF${KEY}`, "utf16le").swap16()],
])("a key file with %s has the same key", async (_, content) => {
  expect((await readKey(content)).toString()).toBe(KEY);
});

test.each(["efbbbf0a", "fffe", "200a", "0d0a"])(
  "random bytes that begin with %s stay as they are",
  async (start) => {
    const key = Buffer.from(start + "9c41".repeat(12), "hex");

    expect(await readKey(key)).toEqual(key);
  },
);

test("a key file without an end is refused", async () => {
  await expect(readKeyFile("/dev/zero")).rejects.toThrow("/dev/zero has more than 65536 bytes");
});
