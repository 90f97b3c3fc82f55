/*
 * Volumes on a real btrfs, in a mount namespace of the test's own. Needs root, loop devices and btrfs-progs; skipped without.
 */
import { spawnSync } from "node:child_process";
import { useWorkplace } from "@holdfast/workplace";
import { beforeAll, describe, expect, test } from "vitest";

const canMount =
  spawnSync("unshare", [
    "-m",
    "sh",
    "-c",
    "command -v mkfs.btrfs && grep -w btrfs /proc/filesystems && losetup -f",
  ]).status === 0;

describe.runIf(canMount)("a volume on btrfs", () => {
  const place = useWorkplace();

  beforeAll(async () => {
    expect(await place.shell("truncate -s 300M disk && mkfs.btrfs -q disk && mkdir mount")).toMatchObject({
      code: 0,
    });
  });

  /** Runs a script in the folder of the file system, which is mounted for as long as it takes. */
  const onBtrfs = (script: string) =>
    place.shell(`
      export script='${script}'
      unshare -m bash -ec 'mount -o loop disk mount; cd mount; holdfast() { "$node" "$main" "$@"; }; eval "$script"'
    `);

  test("is written in place when mkfs makes its file, and mkfs says so", async () => {
    const result = await onBtrfs("holdfast mkfs new.hf --size 64M; lsattr new.hf; rm new.hf");

    expect(result).toMatchObject({ code: 0, stderr: "" });
    expect(result.stdout).toMatch(
      /^made volume .*\nbtrfs writes it in place \(attribute C\), .*\n-*C-* new\.hf\n$/,
    );
  });

  test("is made in a file that is copied, and mkfs warns and names the remedy", async () => {
    const result = await onBtrfs("truncate -s 64M old.hf; holdfast mkfs old.hf --json; rm old.hf");

    expect(result).toMatchObject({ code: 0 });
    expect(JSON.parse(result.stderr)).toEqual({
      warning: {
        message: expect.stringMatching(
          /^old\.hf is on btrfs, which copies each block .*; remove it and .*chattr \+C/,
        ),
      },
    });
  });
});
