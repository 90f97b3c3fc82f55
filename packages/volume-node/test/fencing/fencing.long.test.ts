/*
 * Members that die: what the quarantine holds of them, and how it comes back.
 */
import { chmod, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Child, start, Transcript } from "@holdfast/processes";
import { digestOf, errorOf, useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, inject, test, vi } from "vitest";

// Where a death cannot be seen, the others wait until the times of the dead member expire.
useDefaultTimes();

const place = useWorkplace();

/** The bundle of remote-member.mjs. */
const REMOTE_MEMBER = join(dirname(inject("command")), "remote.cjs");

async function startRemote(url: string): Promise<{ readonly child: Child; readonly rid: string }> {
  const child = start([process.execPath, REMOTE_MEMBER, url], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  return { child, rid: await new Transcript(child.process.stdout).firstLine() };
}

interface Status {
  readonly quarantinedBlocks: number;
  readonly isQuarantineAlarming: boolean;
  readonly quarantine: readonly {
    readonly rid: string;
    readonly evidence: string;
    readonly problem: string;
  }[];
}

async function statusOf(url: string): Promise<Status> {
  const status: Status = JSON.parse(await place.succeed(["status", url, "--json"]));
  return status;
}

test("a killed member of this host leaves nothing in quarantine, and its locks go on at once", async () => {
  const url = await place.volume("local.hf");
  const [server, dead] = [await place.member(url), await place.member(url)];
  await place.succeed(["put", url, "key", "value"]);

  await dead.end("SIGKILL");
  await server.logged("member.evicted");
  await server.logged("quarantine.released");

  expect(await statusOf(url)).toMatchObject({ quarantinedBlocks: 0, quarantine: [] });
  expect(await place.succeed(["fence", url])).toBe("quarantine  empty\n");
  expect(await place.succeed(["get", url, "key"])).toBe("value");
});

test("a killed server of this host is replaced and leaves nothing in quarantine", async () => {
  const url = await place.volume("server.hf");
  const [server, next] = [await place.member(url), await place.member(url)];
  await place.succeed(["put", url, "key", "value"]);

  await server.end("SIGKILL");
  await next.logged("quarantine.released");

  expect(await place.succeed(["get", url, "key"])).toBe("value");
  expect(await statusOf(url)).toMatchObject({ quarantinedBlocks: 0, quarantine: [] });
});

test("a connected member is not fenced", async () => {
  // With the usual times, a member that a busy machine holds up for 400 ms is disconnected.
  const patiently = ["--timing", "10"];
  const url = await place.volume("living.hf");
  await place.member(url, patiently);
  const { rid } = await (await place.member(url, patiently)).started;

  const refused = await place.run(["fence", url, rid, "--yes", "--json"]);

  expect([refused.code, errorOf(refused).code]).toEqual([1, "ERR_HOLDFAST_FENCE_LIVING"]);
});

test("what a dead member of another host held waits for an operator, who must promise", async () => {
  const url = await place.volume("operator.hf");
  const server = await place.member(url);
  const { child, rid } = await startRemote(url);
  await child.stop("SIGKILL");
  await place.succeed(["get", url, "held"]);
  await server.logged("member.evicted");
  const before = await statusOf(url);
  const listed = await place.succeed(["fence", url, "--list"]);

  const unpromised = await place.run(["fence", url, rid, "--json"]);
  const fenced = await place.succeed(["fence", url, rid, "--yes"]);
  const again = await place.run(["fence", url, rid, "--yes", "--json"]);

  expect(before.quarantine).toMatchObject([{ rid, evidence: "none", problem: "" }]);
  expect(listed).toContain(rid);
  expect(listed).toContain("not confirmed dead");
  expect([unpromised.code, errorOf(unpromised).code]).toEqual([2, "ERR_HOLDFAST_USAGE"]);
  expect(errorOf(unpromised).message).toContain("you promise that it can never write to this volume again");
  expect(fenced).toMatch(/^fenced [0-9a-f]{16}: .* came back\n$/);
  expect([again.code, errorOf(again).code]).toEqual([3, "ERR_HOLDFAST_FENCE_UNKNOWN"]);
  expect((await statusOf(url)).quarantinedBlocks).toBe(0);
});

test("the list does not overlook a killed member of which nothing is needed", async () => {
  const url = await place.volume("away.hf");
  await place.member(url);
  const { child, rid } = await startRemote(url);

  await child.stop("SIGKILL");

  await vi.waitFor(async () => expect(await place.succeed(["fence", url])).toContain(rid));
  expect(await statusOf(url)).toMatchObject({ quarantine: [] });
});

test("one command fences all members of a row, and none if an id is malformed", async () => {
  const url = await place.volume("row.hf");
  await place.member(url);
  const dead = [await startRemote(url), await startRemote(url)];
  await Promise.all(dead.map(({ child }) => child.stop("SIGKILL")));
  const ids = dead.map(({ rid }) => rid).join(",");

  const malformed = await place.run(["fence", url, `${ids},`, "--yes"]);
  const fenced = await place.succeed(["fence", url, ids, "--ended", "--yes"]);

  expect(malformed.code).toBe(2);
  expect(fenced.match(/(?<=^fenced )\w+/gm)?.join(",")).toBe(ids);
  expect((await statusOf(url)).quarantinedBlocks).toBe(0);
});

test("where nobody serves, the command that fences serves", async () => {
  const url = await place.volume("alone.hf");
  const server = await place.member(url);
  const { child, rid } = await startRemote(url);
  await Promise.all([child.stop("SIGKILL"), server.end("SIGKILL")]);

  const fenced: unknown = JSON.parse(await place.succeed(["fence", url, rid, "--yes", "--json"]));

  expect(fenced).toMatchObject({ rid, wasMember: true, via: "own membership" });
  expect(await statusOf(url)).toMatchObject({ quarantinedBlocks: 0, quarantine: [] });
});

test("a fence agent is run for a dead member of another host until it confirms", async () => {
  const url = await place.volume("agent.hf");
  const [agent, calls] = [place.path("agent"), place.path("agent.log")];
  await writeFile(
    agent,
    `#!/bin/sh
echo "$HOLDFAST_FENCE_RID $HOLDFAST_FENCE_HOST $HOLDFAST_FENCE_PID" >> ${calls}
test $(wc -l < ${calls}) -ge 2 || { echo "not yet"; exit 1; }
`,
  );
  await chmod(agent, 0o755);
  const server = await place.member(url, ["--fence-agent", agent]);
  const { child, rid } = await startRemote(url);

  await child.stop("SIGKILL");
  await place.succeed(["get", url, "held"]);
  const refused = await server.logged("fence.not-confirmed");
  await server.logged("quarantine.released");

  expect(refused).toContain("it ended with code 1: not yet");
  const line = `${rid} elsewhere ${child.process.pid}`;
  expect(await readFile(calls, "utf8")).toBe(`${line}\n${line}\n`);
  expect((await statusOf(url)).quarantinedBlocks).toBe(0);
});

test("status does not say healthy while the fence keeps failing", async () => {
  const url = await place.volume("failing.hf");
  const [agent, repair] = [place.path("failing-agent"), place.path("repaired")];
  await writeFile(agent, `#!/bin/sh\ntest -e ${repair} || { echo "wrong password"; exit 1; }\n`, {
    mode: 0o755,
  });
  const server = await place.member(url, ["--fence", `exec:${agent}?grace=0`]);
  await (await startRemote(url)).child.stop("SIGKILL");
  await place.succeed(["get", url, "held"]);
  await server.logged("fence.not-confirmed");

  const text = await place.succeed(["status", url]);
  await writeFile(repair, "");
  await server.logged("quarantine.released");

  expect(text).toMatch(/^health    not healthy$/m);
  expect(text).toMatch(/^  The fence fails, .*code 1: wrong password\)\. Repair .*"holdfast fence \S+"\.$/m);
  expect(await statusOf(url)).toMatchObject({ isHealthy: true });
});

test.each([
  ["is not there", "absent"],
  ["is a folder", "."],
])("a fence agent that %s is told of at the start", async (_, name) => {
  const url = await place.volume(`no-agent-${name}.hf`);
  const before = await digestOf(url);
  const agent = place.path(name);

  for (const command of ["run", "renew"]) {
    const result = await place.run([command, url, "--json", "--fence-agent", agent]);

    expect([result.code, result.stderr.includes("ERR_HOLDFAST_FENCE_AGENT")]).toEqual([2, true]);
  }
  expect(await digestOf(url)).toBe(before);
});

test.each([
  ["no member's name", ["fence", "x.hf", "everybody", "--yes"]],
  ["a member and --list", ["fence", "x.hf", "00", "--list"]],
])("fencing with %s is a mistake", async (_, args) => {
  const result = await place.run(args);

  expect([result.code, result.stderr.includes("ERR_HOLDFAST_USAGE")]).toEqual([2, true]);
});
