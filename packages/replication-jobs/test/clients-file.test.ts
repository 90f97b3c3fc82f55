import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readClientsFile } from "../src/sides/clients-file.ts";

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "holdfast-clients-"));
});

afterAll(() => rm(folder, { recursive: true, force: true }));

async function read(text: string): ReturnType<typeof readClientsFile> {
  const path = join(folder, "clients.yaml");
  await writeFile(path, text);
  return readClientsFile(path);
}

test("the example of the manual is read as it says", async () => {
  const page = await readFile(new URL("../../../docs/copies/replication.md", import.meta.url), "utf8");
  const [, example = ""] = /```yaml\n(# \/etc\/holdfast\/clients\.yaml.*?)```/s.exec(page) ?? [];

  expect(await read(example)).toEqual({
    listen: "tls://0.0.0.0:7710",
    clients: [
      {
        name: "alpha",
        keyFile: join(folder, "alpha.key"),
        side: { type: "zfs", root: "pool/alpha" },
        rights: "write",
      },
    ],
  });
});

test("a file that Windows saved is read, and without an address only this host is served", async () => {
  const text = "\uFEFFclients:\r\n  a:\r\n    key-file: /k\r\n    side: btrfs:/x\r\n    rights: read\r\n";

  expect(await read(text)).toMatchObject({ listen: "tls://127.0.0.1:7710", clients: [{ rights: "read" }] });
});

test.each([
  ["listen: tls://a:1", "there are no clients"],
  ["clients:\n  a: {side: zfs:x}", ':2:3: "key-file" is missing here'],
  ["clients:\n  a: {key-file: k, side: tank}", '"tank" does not exist, and is not a side of a replication'],
  ["clients:\n  a: {key-file: k, side: zfs:x, rights: all}", 'rights of "a" are read or write, not "all"'],
  ["clients:\n  a: {key-file: k, side: zfs:x, right: read}", 'can\'t have "right"'],
  ["clients:\n  a: {key-file: k, side: zfs:x, stores: [files]}", "zfs:x is not a volume"],
  ["clients:\n  a: {key-file: k, side: x.hf, stores: files}", "stores must be a list"],
  ["clients:\n  a: {key-file: k, side: x.hf, stores: [a/b]}", 'a name without "/"'],
  ["clients:\n  a b: {key-file: k, side: zfs:x}", '"a b" is not a valid client name'],
  [
    "clients:\n  a: {key-file: k, side: zfs:x}\n  b: {key-file: k, side: zfs:x/y}",
    'the sides of "b" and "a" overlap',
  ],
])("%j is refused with what is wrong", async (text, message) => {
  await expect(read(text)).rejects.toThrow(message);
});

test("a client with a part of a volume has no object stores but those that are listed", async () => {
  const { clients } = await read(
    "clients:\n  a: {key-file: k, side: x.hf#a}\n  b: {key-file: k, side: x.hf#b, stores: [files]}\n  c: {key-file: k, side: y.hf}",
  );

  expect(clients.map(({ side }) => ("stores" in side ? side.stores : "all"))).toEqual([[], ["files"], "all"]);
});

test("clients whose sides only begin alike don't disturb each other", async () => {
  const { clients } = await read(
    "clients:\n  a: {key-file: k, side: zfs:x/a}\n  b: {key-file: k, side: zfs:x/ab}",
  );

  expect(clients).toHaveLength(2);
});
