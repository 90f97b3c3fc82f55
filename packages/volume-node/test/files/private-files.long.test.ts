import { createReadStream } from "node:fs";
import { chmod, mkdir, readdir, stat, writeFile } from "node:fs/promises";
import { MemberProcess, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, test } from "vitest";
import { makeVolume, restoreVolume } from "../../src/index.ts";

const place = useWorkplace();
const SIZE_BYTES = 16n << 20n;

let formerMask = 0;
beforeAll(() => void (formerMask = process.umask(0o022)));
afterAll(() => void process.umask(formerMask));

async function modeOf(name: string): Promise<string> {
  return ((await stat(place.path(name))).mode & 0o777).toString(8);
}

/** Runs commands that must succeed, under a umask that protects nothing. Gives their standard error. */
async function openly(script: string): Promise<string> {
  const { code, stderr } = await place.shell(`set -e; umask 0; export XDG_STATE_HOME=$PWD/state\n${script}`);
  expect({ code, stderr }).toEqual({ code: 0, stderr });
  return stderr;
}

async function volumeWithMode(name: string, mode: number): Promise<void> {
  const url = await place.volume(name, SIZE_BYTES);
  await chmod(url, mode);
}

test("a new volume is closed to others from the start, and its group gets what the umask allows", async () => {
  const seen = new Set<Promise<string>>();
  await makeVolume(place.path("made.hf"), {
    sizeBytes: SIZE_BYTES,
    onProgress: () => seen.add(modeOf("made.hf")),
  });
  await openly("holdfast mkfs shared.hf --size 16M; truncate -s 16M ready.hf; holdfast mkfs ready.hf");

  expect(new Set(await Promise.all(seen))).toEqual(new Set(["640"]));
  expect([await modeOf("shared.hf"), await modeOf("ready.hf")]).toEqual(["660", "660"]);
});

test("a file that mkfs refuses keeps its mode", async () => {
  await writeFile(place.path("letter"), "Dear Ada");

  expect((await place.run(["mkfs", "letter", "--size", "16M"])).code).toBe(1);

  expect(await modeOf("letter")).toBe("644");
});

test("no file that is written from a private volume is open to other users", async () => {
  await volumeWithMode("private.hf", 0o600);
  await writeFile(place.path("replaced"), "", { mode: 0o755 });
  await writeFile(place.path("rows.jsonl"), '{"key":"a","value":"1"}\nno record\n', { mode: 0o600 });

  await openly(`echo text | holdfast object put private.hf files a -
    holdfast object get private.hf files a object; holdfast object get private.hf files a replaced
    holdfast export private.hf exported; holdfast backup private.hf backup
    holdfast restore backup restored.hf; holdfast replicate private.hf replica.hf --snapshot
    holdfast import private.hf rows.jsonl --skip-invalid --skipped skipped`);

  const states = (await readdir(place.path("state/holdfast/replication"))).map(
    (name) => `state/holdfast/replication/${name}`,
  );
  expect(states).not.toEqual([]);
  for (const name of ["object", "exported", "backup", "restored.hf", "replica.hf", "skipped", ...states])
    expect([name, await modeOf(name)]).toEqual([name, "600"]);
  expect(await modeOf("replaced")).toBe("700");
});

test("an export is public only if every user can read its volume", async () => {
  await mkdir(place.path("closed"), { mode: 0o700 });
  await volumeWithMode("public.hf", 0o644);
  await volumeWithMode("group.hf", 0o640);
  await volumeWithMode("closed/inner.hf", 0o644);

  await openly("holdfast export public.hf a; holdfast export group.hf b; holdfast export closed/inner.hf c");

  expect(await Promise.all(["a", "b", "c"].map(modeOf))).toEqual(["644", "600", "600"]);
});

test("a restore closes a volume that was there, and says how to share it again", async () => {
  await volumeWithMode("saved.hf", 0o600);
  await volumeWithMode("prepared.hf", 0o660);

  const warning = await openly(
    "holdfast backup saved.hf saved --quiet; holdfast restore saved prepared.hf --quiet",
  );
  await restoreVolume(createReadStream(place.path("saved")), place.path("by-program.hf"));

  expect([await modeOf("prepared.hf"), await modeOf("by-program.hf")]).toEqual(["600", "600"]);
  expect(warning).toContain("run `chmod 660 prepared.hf`");
});

test("a replica that is made through ssh is private", async () => {
  await volumeWithMode("near.hf", 0o600);
  // As ssh does, it hands its last word to a shell.
  await writeFile(place.path("ssh"), '#!/bin/sh\nfor word; do :; done\nexec sh -c "$word"\n', {
    mode: 0o700,
  });

  await openly(
    'holdfast replicate near.hf "ssh://127.0.0.1$PWD/far.hf" --snapshot --ssh ./ssh --remote-command "$node $main"',
  );

  expect(await modeOf("far.hf")).toBe("600");
});

test("over TLS a pulled replica is private; an open target and open key files are warned about", async () => {
  await volumeWithMode("sent.hf", 0o600);
  await volumeWithMode("served.hf", 0o644);
  await writeFile(place.path("my key"), "ab".repeat(32));
  await writeFile(
    place.path("serve.yaml"),
    "listen: tls://127.0.0.1:0\nclients:\n  alpha: { key-file: my key, side: served.hf }\n",
  );
  const server = new MemberProcess(place.spawn(["replicate", "serve", "serve.yaml", "--json"]));
  const side = String(Reflect.get(await server.started, "listening")).replace("//", "//alpha@");

  const pushing = await openly(`holdfast replicate sent.hf ${side} --snapshot --key-file 'my key' --quiet`);
  await chmod(place.path("my key"), 0o600);
  const pulling = await openly(`holdfast replicate ${side} pulled.hf --key-file 'my key' --quiet`);

  expect(await server.logged("key.open-to-others")).toContain('"mode":"644"');
  expect(pushing).toMatch(/a key file is open to other users: run `chmod 600 '.*my key'`/);
  expect(pushing).toMatch(/served\.hf \(mode 644\) is open to more users than its source \(mode 600\)/);
  expect(pulling).not.toContain("is open");
  expect(await modeOf("pulled.hf")).toBe("600");
});

test("the open key file of a client is warned about by the member, the list and the client", async () => {
  await place.succeed(["client", "add", "clients.yaml", "shop", "--read", "main"]);
  await chmod(place.path("shop.key"), 0o604);
  const url = await place.volume("clients.hf", SIZE_BYTES);
  const member = await place.member(url, [
    "--clients",
    "clients.yaml",
    "--clients-listen",
    "tls://127.0.0.1:0",
  ]);
  const address = String(Reflect.get(await member.started, "clientsAddress"));

  const list = await place.run(["client", "list", "clients.yaml"]);
  const count = await place.run(["count", address, "--json"], { env: { HOLDFAST_KEY_FILE: "shop.key" } });

  expect(await member.logged("key.open-to-others")).toContain("shop.key");
  expect(list).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("a key file is open to other users"),
  });
  expect([count.code, JSON.parse(count.stderr).warning.message]).toEqual([
    0,
    "a key file is open to other users: run `chmod 600 shop.key`",
  ]);
});

test("the open key file of an NBD export is warned about", async () => {
  await writeFile(place.path("keys.psk"), `ada:${"ab".repeat(16)}\n`);

  const { stderr } = await place.run([
    "status",
    `nbds+unix:///?socket=${place.path("none")}&tls-psk-file=keys.psk`,
  ]);

  expect(stderr).toContain("warning: a key file is open to other users: run `chmod 600 keys.psk`");
});
