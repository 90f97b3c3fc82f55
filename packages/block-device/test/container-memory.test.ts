import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { MIB } from "@holdfast/environment/internal";
import { expect, onTestFinished, test } from "vitest";
import { type ContainerMemory, containerMemory } from "../src/container-memory.ts";

const LIMIT = String(100 * MIB);

/** Processes 1 to 3 run this program, and 4 is a shell. */
function memoryWith(files: Record<string, string>): ContainerMemory {
  const root = mkdtempSync(join(tmpdir(), "holdfast-groups-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const pid of ["self", "1", "2", "3", "4"]) {
    mkdirSync(join(root, "proc", pid), { recursive: true });
    symlinkSync(pid === "4" ? "/bin/sh" : "/bin/node", join(root, "proc", pid, "exe"));
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  }
  return containerMemory(root);
}

test("the limit of a slice counts for its services, and so do the processes of all of them", () => {
  expect(
    memoryWith({
      "proc/self/cgroup": "0::/apps.slice/shop.service",
      "sys/fs/cgroup/apps.slice/memory.max": LIMIT,
      "sys/fs/cgroup/apps.slice/shop.service/memory.max": "max",
      "sys/fs/cgroup/apps.slice/shop.service/cgroup.procs": "1\n2",
      "sys/fs/cgroup/apps.slice/mail.service/cgroup.procs": "3",
    }),
  ).toEqual({ limitBytes: 100 * MIB, processCount: 3 });
});

test("the size at which the kernel throttles a group is its limit", () => {
  expect(
    memoryWith({
      "proc/self/cgroup": "0::/",
      "sys/fs/cgroup/memory.max": "max",
      "sys/fs/cgroup/memory.high": LIMIT,
    }),
  ).toEqual({ limitBytes: 100 * MIB, processCount: 1 });
});

test("a container of version 1 finds its group at the top, and counts neither shells nor ended processes", () => {
  expect(
    memoryWith({
      "proc/self/cgroup": "5:cpu:/docker/abc\n4:memory:/docker/abc\n0::/",
      "sys/fs/cgroup/memory/memory.limit_in_bytes": LIMIT,
      "sys/fs/cgroup/memory/cgroup.procs": "1\n2\n4\n5",
    }),
  ).toEqual({ limitBytes: 100 * MIB, processCount: 2 });
});

test("a group without a limit, and a system without groups, leave the memory of the machine", () => {
  const unlimited = memoryWith({
    "proc/self/cgroup": "4:memory:/",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
    "sys/fs/cgroup/memory/cgroup.procs": "1\n2",
  });
  expect(unlimited).toEqual(memoryWith({}));
  expect(unlimited.processCount).toBe(1);
  expect(unlimited.limitBytes).toBeLessThan(2 ** 50);
});
