/*
 * Commands find the members of this host that have the very file open that was named, wherever those were started.
 */
import { chown, copyFile, link, lstat, mkdir, readdir, rename, symlink } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { type RunSettings, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { connectToMember } from "../../src/index.ts";

const place = useWorkplace();

/** Surroundings in which each of these directories is a new one, and the others are not set. */
async function surroundings(...names: readonly string[]): Promise<RunSettings> {
  const env: NodeJS.ProcessEnv = {
    XDG_RUNTIME_DIR: undefined,
    RUNTIME_DIRECTORY: undefined,
    TMPDIR: undefined,
  };
  for (const name of names) {
    env[name] = place.path(`${name}-${Math.random()}`);
    await mkdir(env[name], { mode: 0o700 });
  }
  return { env };
}

async function viaOf(url: string, settings?: RunSettings): Promise<string> {
  const status: { readonly via: string } = JSON.parse(
    await place.succeed(["status", url, "--json"], settings),
  );
  return status.via;
}

test.each([
  ["a service with a /tmp of its own", ["TMPDIR"]],
  ["a unit with RuntimeDirectory=", ["RUNTIME_DIRECTORY", "TMPDIR"]],
  ["another session", ["XDG_RUNTIME_DIR"]],
])("a member of %s is found from a login shell, and leaves nothing beside the volume", async (_, names) => {
  const url = await place.volume(`${names.join("-")}.hf`);
  const member = await place.member(url, [], await surroundings(...names));

  expect(await viaOf(url, await surroundings("XDG_RUNTIME_DIR", "TMPDIR"))).toBe("local member");

  expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
  expect((await readdir(place.directory)).filter((name) => name.startsWith(".holdfast"))).toEqual([]);
});

test("a copy of a volume is never read or written through a member of the original; links and new names are the original", async () => {
  const url = await place.volume("original.hf");
  const member = await place.member(url);
  await place.succeed(["put", url, "key", "original"]);
  const names = ["copy", "hard", "symbolic", "renamed"].map((name) => place.path(`${name}.hf`));
  const [copy = "", hard = "", symbolic = "", renamed = ""] = names;
  await copyFile(url, copy);
  await link(url, hard);
  await symlink(hard, symbolic);

  const { socket } = await member.started;
  await expect(connectToMember(copy, socket)).rejects.toMatchObject({ code: "ERR_HOLDFAST_MEMBER_GONE" });
  expect(await viaOf(hard)).toBe("local member");
  expect(await viaOf(symbolic)).toBe("local member");
  await rename(url, renamed);
  expect(await viaOf(renamed)).toBe("local member");

  await member.end("SIGTERM");
});

test("sockets of members that were killed do not gather, although nobody names their volumes again", async () => {
  const shell = await surroundings("XDG_RUNTIME_DIR");
  const former = await place.member(await place.volume("former.hf"), [], shell);
  const { socket: left } = await former.started;
  await former.end("SIGKILL");
  await expect
    .poll(async () => Date.now() - (await lstat(left.slice("unix:".length))).mtimeMs)
    .toBeGreaterThan(1000);

  const next = await place.member(await place.volume("next.hf"), [], shell);
  const { socket } = await next.started;

  const sockets = await readdir(dirname(socket.slice("unix:".length)));
  expect(sockets).toEqual([basename(socket)]);
  await next.end("SIGTERM");
});

test.skipIf(process.getuid?.() !== 0)(
  "an XDG_RUNTIME_DIR that su or sudo left behind is let alone, and sockets of another user are not trusted",
  async () => {
    const url = await place.volume("su.hf");
    const theirs = await surroundings("XDG_RUNTIME_DIR", "TMPDIR");
    const directory = theirs.env?.["XDG_RUNTIME_DIR"] ?? "";
    await chown(directory, 65_534, 65_534);

    const member = await place.member(url, [], theirs);
    const { socket } = await member.started;

    expect(socket).toContain(theirs.env?.["TMPDIR"]);
    expect(await readdir(directory)).toEqual([]);
    expect(await viaOf(url, theirs)).toBe("local member");
    for (const name of await readdir(theirs.env?.["TMPDIR"] ?? ""))
      await chown(`${theirs.env?.["TMPDIR"]}/${name}`, 65_534, 65_534);
    await chown(place.path(".holdfast-0"), 65_534, 65_534);
    expect(await viaOf(url, theirs)).toBe("own membership");
    await member.end("SIGKILL");
  },
);
