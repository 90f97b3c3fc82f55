/* Choosing a fence by name. */
import { readFile } from "node:fs/promises";
import { ask, enrolled, writeScript } from "@holdfast/fences/test/fence-bench";
import { digestOf, errorOf, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { openVolume } from "../../src/index.ts";
import { fenceTextOf } from "../../src/fencing/open-fence.ts";

const place = useWorkplace();

test.each([
  ["cheph:rbd/volume", /"cheph" is not a known fence; use .*ceph:POOL\/IMAGE/],
  ["", /"" is not a known fence/],
  ["/usr/sbin/agent", /write exec:\/usr\/sbin\/agent/],
  ["ceph", /write ceph:POOL\/IMAGE/],
  ["ceph:--help/x", /is not the name of an RBD image/],
  ["ceph:rbd/volume?user=a", /no option "user"; use conf, id/],
  ["ceph:rbd/volume?id=a&id=b", /write id=VALUE once/],
  ["ceph:rbd/volume?timeout=600000", /seconds from 0.001 to 86400/],
  ["ceph:rbd/volume", /neither a mapped RBD image nor an NBD bridge/],
  ["clusterlabs:fence_none_such", /cannot be run.*install fence-agents/],
  ["clusterlabs:fence_aws?plug=a%0Aaction=reboot", /control character/],
  ["exec:/none/such", /check the path/],
])("the fence %j is refused at the opening, with its remedy", async (fence, message) => {
  const url = await place.volume(`${encodeURIComponent(fence)}.hf`, 16n << 20n);

  await expect(openVolume(url, { fence })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_FENCE_SETUP",
    message: expect.stringMatching(message),
  });
});

test("run and renew refuse a wrong fence before they write", async () => {
  const url = await place.volume("commands.hf", 16n << 20n);
  const before = await digestOf(url);

  for (const command of ["run", "renew"]) {
    const result = await place.run([command, url, "--json", "--fence", "nothing"]);

    expect([result.code, result.stderr.includes("ERR_HOLDFAST_FENCE_SETUP")]).toEqual([2, true]);
  }
  const both = await place.run(["renew", url, "--json", "--fence", "none", "--fence-agent", "/bin/true"]);
  expect(errorOf(both).code).toBe("ERR_HOLDFAST_USAGE");
  expect(await digestOf(url)).toBe(before);
});

test.each([
  ["a disk, though it looks local", undefined, { isLocal: true, identity: "disk:8:0" }, "ceph:a/b"],
  ["a file behind a network", undefined, { isLocal: false, identity: "file:0:50:7" }, "ceph:a/b"],
  ["no local file", undefined, { isLocal: true, identity: "file:8:1:7" }, undefined],
  ["no opening with the fence none", "none", { isLocal: false, identity: "nbd:a:1/" }, undefined],
])("HOLDFAST_FENCE applies to %s", (_, given, device, text) => {
  process.env["HOLDFAST_FENCE"] = "ceph:a/b";
  try {
    expect(fenceTextOf(given, device)).toBe(text);
  } finally {
    delete process.env["HOLDFAST_FENCE"];
  }
});

test("an executable is not run at once against a host that is still opening the volume", async () => {
  const path = await writeScript(place.path("prompt"), "true");

  expect([await enrolled(`exec:${path}`), await enrolled(`exec:${path}?grace=0`)]).toMatchObject([
    { graceMs: 30_000 },
    { graceMs: 0 },
  ]);
});

test("an executable is told the tag of the member, and is asked about one without", async () => {
  const path = await writeScript(place.path("agent"), 'echo "[$HOLDFAST_FENCE_TAG]" >> tags');
  const agent = await enrolled(`exec:${path}?tag=rack%207`);

  const answers = [await ask(agent, { tag: agent.tag ?? "" }), await ask(agent, {})];

  expect(answers).toMatchObject([{ isConfirmed: true }, { isConfirmed: true }]);
  expect(await readFile(place.path("tags"), "utf8")).toBe("[exec:rack 7]\n[]\n");
});

test("a fence that does not answer within its timeout confirms nothing", async () => {
  const agent = await enrolled(`exec:${await writeScript(place.path("slow"), "sleep 600")}?timeout=0.05`);

  expect(await ask(agent, {})).toMatchObject({
    isConfirmed: false,
    detail: expect.stringContaining("within 0.05 s"),
  });
});

test("for reservations, a file as the volume, an argument and a wrong option are refused at the opening", async () => {
  const url = await place.volume("file.hf");

  await expect(openVolume(url, { fence: "reservations" })).rejects.toThrow("is not a disk");
  await expect(openVolume(url, { fence: "reservations:/dev/sdb" })).rejects.toThrow("takes no argument");
  await expect(openVolume(url, { fence: "reservations?drain=0" })).rejects.toThrow("from 1 to 120");
});
