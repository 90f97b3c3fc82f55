/*
 * Reading a volume that nobody has open.
 */
import { chmod } from "node:fs/promises";
import { openBlockDevice } from "@holdfast/block-device";
import { VolumeAtRest } from "@holdfast/member/internal";
import { nodePorts } from "@holdfast/platform-node";
import { digestOf, errorOf, type RunSettings, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { CallerAtRest } from "../../src/access/caller-at-rest.ts";
import { CommandAccess } from "../../src/access/command-access.ts";
import { MemberCaller } from "../../src/access/member-caller.ts";
import { superOf } from "../../src/files/super-of.ts";
import { openPatientVolume } from "../patient-volume.ts";

const place = useWorkplace();

/** Somebody who may read what is not his, where this process can be somebody else. */
async function reader(url: string): Promise<RunSettings> {
  await chmod(url, 0o444);
  await chmod(place.directory, 0o755);
  return process.getuid?.() === 0 ? { uid: 12_345, env: { XDG_RUNTIME_DIR: undefined } } : {};
}

test("a volume that nobody has open is read without an election: not a byte of it changes", async () => {
  const url = await place.volume("resting.hf");
  await place.succeed(["import", url, "-"], { input: '{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n' });
  await place.succeed(["dataset", "create", url, "users"]);
  const before = await digestOf(url);

  expect(await place.succeed(["get", url, "b"])).toBe("2");
  expect(await place.succeed(["scan", url, "--reverse"])).toBe("b\t2\na\t1\n");
  expect(await place.succeed(["export", url, "-"])).toContain('{"key":"a","value":"1"}\n');
  expect(await place.succeed(["dataset", "list", url])).toBe("main\nusers\n");
  expect(await place.succeed(["status", url])).toContain("server    none, no process has the volume open");
  expect(await place.run(["get", url, "c"])).toMatchObject({ code: 3 });
  expect(await place.run(["get", url, "a", "--dataset", "nobody"])).toMatchObject({ code: 3 });

  expect(await digestOf(url)).toBe(before);
  expect(JSON.parse(await place.succeed(["status", url, "--json"]))).toMatchObject({
    via: "volume at rest",
    server: "0000000000000000",
    members: [],
  });
});

test("a volume that may only be read is read, and who writes is told why that fails", async () => {
  const url = await place.volume("read-only.hf");
  await place.succeed(["put", url, "a", "1"]);
  const user = await reader(url);

  expect(await place.succeed(["get", url, "a"], user)).toBe("1");
  expect(JSON.parse(await place.succeed(["status", url, "--json"], user)).members).toEqual([]);
  const refused = await place.run(["put", url, "a", "2", "--json"], user);

  expect(refused.code).toBe(1);
  expect(errorOf(refused).code).toBe("ERR_HOLDFAST_DEVICE_OPEN");
});

test("a read whose volume was left by a crash says that it recovers it, and who may not write reads it in memory", async () => {
  const url = await place.volume("crashed.hf");
  const member = await place.member(url);
  await place.succeed(["put", url, "a", "1"]);
  await member.end("SIGKILL");
  const user = await reader(url);

  const alone = await place.run(["get", url, "a"], user);
  await chmod(url, 0o644);
  const read = await place.run(["get", url, "a"]);

  expect(alone).toMatchObject({ code: 0, stdout: "1", stderr: "" });
  expect(read).toMatchObject({ code: 0, stdout: "1" });
  expect(read.stderr).toContain(
    "did not close it cleanly, or are paused: this command serves it briefly, to recover",
  );
  expect(await place.run(["get", url, "a"])).toMatchObject({ code: 0, stdout: "1", stderr: "" });
});

test("who may only read is told what to do while a member runs, and reads objects when it has left", async () => {
  const url = await place.volume("in-use.hf");
  const volume = await openPatientVolume(url);
  await (await volume.objects("files")).put("a", "text");
  const user = await reader(url);

  const refused = await place.run(["get", url, "a", "--json"], user);
  await volume.close();

  expect(refused.code).toBe(1);
  expect(errorOf(refused)).toMatchObject({ code: "ERR_HOLDFAST_READING_NEEDS_MEMBER" });
  expect(await place.succeed(["object", "get", url, "files", "a", "-"], user)).toBe("text");
});

test("a read does not speak of members that did not close the volume cleanly where nobody has left anything behind", async () => {
  const url = await place.volume("given-up.hf");
  await place.succeed(["put", url, "a", "1"]);
  const giving = new AbortController();
  const look = (facts: object): void => {
    if ("event" in facts && facts.event === "election.won") giving.abort();
  };
  const log = { debug: look, info: look, warn: look, error: look };
  // Elected, and gone before it was a member.
  await expect(openPatientVolume(url, { log, signal: giving.signal })).rejects.toThrow("cancelled");

  expect(await place.succeed(["get", url, "a"])).toBe("1");
});

test.each([{ reverse: false }, { reverse: true }])(
  "a scan goes on where it was when somebody opens the volume meanwhile ($reverse)",
  async ({ reverse }) => {
    const url = await place.volume(`awake-${reverse}.hf`);
    const keys = Array.from({ length: 3000 }, (_, index) => String(index).padStart(5, "0"));
    {
      await using volume = await openPatientVolume(url);
      await (await volume.dataset()).batch(keys.map((key) => ({ key, value: key })));
    }
    const device = await openBlockDevice(url, { readOnly: true });
    const { superBlock } = await superOf(url);
    const volume = await VolumeAtRest.find(superBlock, { device, clock: nodePorts.clock });
    if (volume === undefined) throw new Error("somebody has the volume open");
    const join = async (): Promise<MemberCaller> => new MemberCaller(await openPatientVolume(url));
    const access = new CommandAccess(new CallerAtRest({ volume, join, close: () => device.close() }));
    const found: string[] = [];
    let other: Awaited<ReturnType<typeof openPatientVolume>> | undefined;

    for await (const page of access.pages("main", { reverse: reverse, limit: 2900 })) {
      for (const { key } of page) found.push(Buffer.from(key).toString());
      other ??= await openPatientVolume(url);
      await (await other.dataset()).put("99999", "later");
    }
    const { via } = access;
    const later = await access.get("main", "99999");
    await access.close();
    await other?.close();

    expect(found).toEqual((reverse ? keys.toReversed() : keys).slice(0, 2900));
    expect(via).toBe("own membership");
    expect(Buffer.from(later ?? []).toString()).toBe("later");
  },
);
