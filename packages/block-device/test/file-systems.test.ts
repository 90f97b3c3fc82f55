import { mountAt, parseMountInfo, parseMountTable } from "@holdfast/host/internal";
import { expect, test } from "vitest";
import { kindOfMount } from "../src/file-systems.ts";

const LINUX = parseMountInfo(String.raw`26 32 0:24 / /proc rw - proc proc rw
32 2 254:0 / / rw shared:1 - ext4 /dev/vda rw
40 32 0:40 / /people/ada rw shared:7 master:2 - ecryptfs /people/.ecryptfs/ada/.Private rw,ecryptfs_cipher=aes
41 32 0:41 / /mnt/c rw - 9p C:\134 rw,aname=drvfs;path=C:\;uid=1000,msize=65536,trans=fd,rfd=5,wfd=5
42 32 0:42 / /mnt/plan9 rw - 9p 192.0.2.7 rw,trans=tcp
43 32 0:43 /app /my\040app rw - fakeowner /run/host_mark/share rw,fakeowner
44 32 0:44 / /srv/hidden/deep rw - virtiofs share rw
45 32 0:45 / /srv/hidden rw - nfs4 192.0.2.7:/export rw
46 32 0:46 / /mnt/bucket rw - fuse.rclone bucket: rw
47 32 0:47 / /mnt/guest rw - virtiofs share rw
`);

const MACOS = parseMountTable(`/dev/disk3s1s1 on / (apfs, sealed, local, read-only, journaled)
/dev/disk3s5 on /System/Volumes/Data (apfs, local, journaled, nobrowse)
//ada@files/Our Files on /Volumes/Our Files (old) (smbfs, nodev, nosuid, mounted by ada)
`);

test.each([
  ["/var/volume.hf", "exclusive"],
  ["/people/ada/volume.hf", "local"],
  ["/people/adam/volume.hf", "exclusive"],
  ["/mnt/c/volume.hf", "local"],
  ["/mnt/guest/volume.hf", "local"],
  ["/my app/volume.hf", "local"],
  ["/mnt/plan9/volume.hf", "network"],
  ["/srv/hidden/deep/volume.hf", "network"],
  ["/mnt/bucket/volume.hf", "unknown"],
])("on Linux, the file system of %s is %s", (path, kind) => {
  const mount = mountAt(path, LINUX);

  expect(mount && kindOfMount(mount)).toBe(kind);
});

test.each([
  ["/Library/volume.hf", "exclusive"],
  ["/Volumes/Our Files (old)/volume.hf", "network"],
])("on macOS, the file system of %s is %s", (path, kind) => {
  const mount = mountAt(path, MACOS);

  expect(mount && kindOfMount(mount)).toBe(kind);
});
