import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readClientsFile } from "../src/sides/clients-file.ts";
import { readJobFile } from "../src/jobs/job-file.ts";
import { readJoinSettings } from "../src/sides/joined-side.ts";
import { openSide } from "../src/sides/open-side.ts";
import { jobOf } from "./memory-world.ts";

async function fileWith(text: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "hf-settings-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "file"), text);
  return join(folder, "file");
}

test("each setting of a job reaches the side that it is for", async () => {
  const path = await fileWith(`jobs:
  a: { source: "ssh://h/zfs:a", target: "zfs:b", encrypted: decrypt, properties: { atime: off, copies: 2 }, run-with: sudo -n }
  b: { source: "btrfs:/a", target: "ssh://h/btrfs:/b", compressed: true, confine: true }`);

  expect((await readJobFile(path)).jobs.map(({ settings }) => settings)).toEqual([
    {
      source: { encrypted: "decrypt" },
      target: { properties: { atime: "off", copies: "2" }, "run-with": ["sudo", "-n"] },
    },
    { source: { compressed: true }, target: { confine: true } },
  ]);
});

test("the commands of a side are started as its settings say", async () => {
  const log = await fileWith("");
  const script = `echo "$*" >>${log}; [ "$2" != "-?" ] || echo "send [-Lecw] snapshot"`;
  const { source, settings } = jobOf({ encrypted: "decrypt", "run-with": ["sh", "-c", script, "sh"] });
  const side = await openSide(source.address, { settings: settings.source });
  const to = { kind: "snapshot", name: "one", guid: "1", order: 1n, createdMs: 0 } as const;

  await expect(side.send("", { through: [], to })[Symbol.asyncIterator]().next()).rejects.toThrow(
    "ended before it began",
  );

  expect(await readFile(log, "utf8")).toBe("zfs -?\nzfs send -Lc tank@one\n");
});

test.each([
  [{ encrypted: "no" }, 'encrypted: it must be "raw" or "decrypt"'],
  [{ compressed: true }, "compressed: it is for a source of btrfs"],
  [{ properties: ["compression"] }, '"compression" needs a value'],
  [{ properties: ["-F=1"] }, '"-F" is not a ZFS property'],
  [{ properties: { readonly: true } }, '"readonly" needs a value as ZFS writes it'],
  [{ "run-with": " " }, "it must be a program with its arguments"],
  [{ source: "ssh://a/zfs:a", target: "ssh://b/zfs:b", "run-with": "sudo" }, "remote-command"],
  [{ source: "tls://me@host:1", encrypted: "decrypt" }, 'in the file of "holdfast replicate serve"'],
])("a job with %j is refused", (values, message) => {
  expect(() => jobOf(values)).toThrow(message);
});

test("a host sets up the side of each client", async () => {
  const path = await fileWith(
    "clients:\n  a: { key-file: k, side: zfs:x, properties: { compression: zstd } }",
  );

  expect((await readClientsFile(path)).clients[0]?.settings).toEqual({ properties: { compression: "zstd" } });
});

test("a client whose key is confined can't have a dataset decrypted unless its host says so", () => {
  const side = { type: "zfs", root: "tank" } as const;
  const settings = Buffer.from(JSON.stringify({ encrypted: "decrypt" })).toString("base64url");
  const asked = `holdfast replicate join --settings ${settings}`;
  const forced = { meeting: undefined, side: undefined, only: undefined };

  expect(() => readJoinSettings(forced, side, asked)).toThrow(
    "add --encrypted to its command in authorized_keys",
  );
  expect(readJoinSettings({ ...forced, ownSettings: { encrypted: "decrypt" } }, side, asked)).toEqual({
    encrypted: "decrypt",
  });
  expect(readJoinSettings({ ...forced, meeting: "0", settings }, side, undefined)).toEqual({
    encrypted: "decrypt",
  });
});

test("no client chooses a program for the other host to start", () => {
  const settings = Buffer.from(JSON.stringify({ "run-with": ["sudo"] })).toString("base64url");
  const words = { meeting: "0", side: undefined, only: undefined, settings };

  expect(() => readJoinSettings(words, { type: "zfs", root: "tank" }, undefined)).toThrow(
    "a client cannot choose",
  );
});
