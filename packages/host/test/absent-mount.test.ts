/* An empty mount point is told apart from an empty disk. */
import { expect, test } from "vitest";
import { absentMount } from "../src/linux/absent-mount.ts";

const FSTAB = String.raw`
/dev/vda / ext4 defaults
# /dev/vdb /mnt/old ext4 defaults
#/dev/vdb /mnt/old ext4 defaults
LABEL=copies   /mnt/my\040copies/ ext4 nofail
/dev/vdd none swap sw
`;

test.each([
  ["/mnt/my copies", ["/"], "/mnt/my copies/"],
  ["/mnt/my copies/app/", ["/", "/mnt"], "/mnt/my copies/"],
  ["/mnt/my copies/app/", ["/", String.raw`/mnt/my\040copies`], undefined],
  ["/mnt/my copies/app/", ["/", String.raw`/mnt/my\040copies/app`], undefined],
  ["/mnt/my copies 2/", ["/"], undefined],
  ["/mnt/old/", ["/"], undefined],
  ["/mnt/my copies/", [], undefined],
])("%s, with the mounts %j, lacks the disk %s", (path, points, expected) => {
  const mounts = points.map((point) => `1 1 8:1 / ${point} rw - ext4 /dev/vda rw`).join("\n");

  expect(absentMount(path, (file) => (file === "/etc/fstab" ? FSTAB : mounts))).toBe(expected);
});
