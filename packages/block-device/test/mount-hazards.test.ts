import { describe, expect, test } from "vitest";
import { mountHazards } from "../src/mount-hazards.ts";
import { warnOfHazards, warnOfMount } from "../src/mount-warnings.ts";
import { parseMountInfo } from "@holdfast/host/internal";

/** As Linux 6.1 lists a mount with the default options. */
const SAFE =
  "27 1 0:23 / /mnt rw,relatime - nfs4 10.77.0.1:/shared rw,vers=4.1,rsize=1048576,wsize=1048576,namlen=255,hard,proto=tcp,timeo=600," +
  "retrans=2,sec=sys,clientaddr=10.77.0.11,local_lock=none,addr=10.77.0.1";

const hazardsOf = (line: string): ReturnType<typeof mountHazards> =>
  parseMountInfo(line).flatMap((mount) => mountHazards(mount));

describe("an NFS mount", () => {
  test.each([
    ["vers=4.1", "vers=4.1"],
    ["vers=4.1", "vers=4.2"],
    ["hard", "hard,softreval,noresvport,noac,nconnect=4"],
    ["proto=tcp", "proto=rdma"],
    ["proto=tcp", "proto=tcp6,mountvers=3,mountproto=udp"],
  ])("is safe if %s is %s", (usual, other) => {
    expect(hazardsOf(SAFE.replace(usual, other))).toEqual([]);
  });

  test.each([
    ["hard", "soft", 'with "hard"'],
    ["hard", "softerr", 'with "hard"'],
    ["vers=4.1", "vers=3", 'with "vers=4.1"'],
    ["vers=4.1", "vers=4.0", 'with "vers=4.1"'],
    ["proto=tcp", "proto=udp", 'with "proto=tcp"'],
    ["proto=tcp", "proto=udp6", 'with "proto=tcp"'],
    ["local_lock=none", "local_lock=all", 'without "local_lock"'],
    ["local_lock=none", "local_lock=flock", 'without "local_lock"'],
  ])("is unsafe if %s is %s, and is to be mounted %s", (usual, option, remedy) => {
    expect(hazardsOf(SAFE.replace(usual, option))).toMatchObject([
      { option, remedy: expect.stringContaining(remedy) },
    ]);
  });

  test("has each of its unsafe options named", () => {
    const hazards = mountHazards({ type: "nfs", options: ["rw", "vers=3", "soft", "proto=udp"] });

    expect(hazards.map(({ option }) => option)).toEqual(["soft", "vers=3", "proto=udp"]);
  });
});

test("the warning names the volume, the mount, the option and the remedy", () => {
  const warnings: unknown[] = [];
  const log = { warn: (facts: object) => void warnings.push(facts) };

  for (const mount of parseMountInfo(`${SAFE}\n${SAFE.replace("hard", "soft")}`))
    warnOfHazards("/mnt/v.hf", mount, log);

  expect(warnings).toMatchObject([
    {
      event: "device.unsafe-mount",
      device: "/mnt/v.hf",
      mount: "/mnt",
      option: "soft",
      advice: 'mount with "hard"',
    },
  ]);
});

test.each([process.execPath, "memory:a?size=1M", "nbd://127.0.0.1/"])("%s gets no warning", async (url) => {
  const warnings: string[] = [];

  await warnOfMount(url, { warn: (_facts, message) => void warnings.push(message) });

  expect(warnings).toEqual([]);
});

test("the same words mean nothing on other file systems", () => {
  expect(mountHazards({ type: "cifs", options: ["vers=3", "soft"] })).toEqual([]);
});
