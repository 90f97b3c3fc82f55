/*
 * Types each list under "Restoring" in docs/copies/zfs-and-btrfs.md on real file systems, in the order of the page, as an administrator would: a file is
 * lost, a disk dies, people work on the copy. Before each list something happens, and after it files are read at both sides.
 */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { obstacleToBtrfs, obstacleToZfs, startBtrfsWorld, startZfsWorld } from "@holdfast/file-systems";
import { expect, inject, test } from "vitest";

const COMMAND = inject("command");
/** Each list takes seconds where other work runs. */
const TIME_MS = 1_800_000;
const wholePage = await readFile(
  new URL("../../../../../docs/copies/zfs-and-btrfs.md", import.meta.url),
  "utf8",
);
const [, page = ""] = wholePage.split(/^## Restoring$/m);

/** A list of the page, and what it is for. */
interface Story {
  /** Begins the heading that the list stands below. */
  readonly heading: string;
  /** What has happened. */
  readonly before: string;
  /** Prints what came of it. */
  readonly after: string;
  readonly expected: string;
}

/** Lists of the page for one file system, with their headings. The first block has the jobs. */
function listsOf(system: "zfs" | "btrfs"): readonly { readonly heading: string; readonly list: string }[] {
  const parts = [...page.matchAll(/^##+ ([^\n]*)$|^```sh\n(.*?)^```/gms)];
  let heading = "";
  return parts.flatMap(([, title, list = ""]) => {
    heading = title ?? heading;
    const isWanted = heading !== "" && list !== "" && /\bzfs\b/.test(list) === (system === "zfs");
    return isWanted ? [{ heading, list }] : [];
  });
}

function jobOf(system: "zfs" | "btrfs"): string {
  return new RegExp(`^holdfast replicate ${system}:.*$`, "m").exec(page)?.[0] ?? "";
}

/** The page's days stand for the newest snapshot and the one before. */
function withSnapshots(list: string): string {
  return list.replaceAll(
    /([^\s@]+[@/])holdfast_2026122([01])_\d+_\d+(?:@[\dTZ:-]+)?/g,
    (_, place: string, day: string) => `"$(snapshot ${place.slice(0, -1)} ${day === "1" ? 1 : 2})"`,
  );
}

/** Types all lists in one shell, and gives what the stories print. */
async function follow(
  runScript: (script: string) => ChildProcessWithoutNullStreams,
  system: "zfs" | "btrfs",
  beginning: string,
  stories: readonly Story[],
): Promise<readonly string[]> {
  const lists = listsOf(system);
  expect(lists.map(({ heading }) => heading)).toEqual(
    stories.map(({ heading }) => expect.stringMatching(`^${heading}`)),
  );
  const script = [
    "set -e; exec 3>&1 1>&2",
    `holdfast() { "${process.execPath}" "${COMMAND}" "$@"; }`,
    `job() { ${jobOf(system)} "$@"; }`,
    "show() { cat \"$@\" | paste -sd ' ' >&3; }",
    beginning,
    "set -x",
    ...stories.flatMap(({ before, after }, index) => [
      before,
      withSnapshots(lists[index]?.list ?? ""),
      after,
    ]),
  ].join("\n");
  const child = runScript(script);
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
  if (child.exitCode !== 0) throw new Error(`a command of the page failed:\n${stderr}`);
  return stdout.trimEnd().split("\n");
}

const zfsObstacle = obstacleToZfs();

test.skipIf(zfsObstacle !== undefined).concurrent(
  `ZFS comes back as the page says${zfsObstacle === undefined ? "" : `: ${zfsObstacle}`}`,
  async () => {
    const beginning = `
      export XDG_STATE_HOME=$PWD/state
      put() { echo "$1" | tee "$2"; }
      mount -t tmpfs none /srv; mount -t tmpfs none /mnt
      # FUSE lets go of a file some time after it was closed.
      patiently() { until command "$@" 2>said; do grep -q busy said || { echo "$(<said)"; return 1; }; sleep 0.05; done; }
      zfs() { patiently zfs "$@"; }
      snapshot() { zfs list -H -d 1 -r -t snapshot -o name "$1" | grep @holdfast_ | tail -n "$2" | head -n 1; }
      both() {
        zfs clone -o mountpoint=/mnt/read "$(snapshot "$1/home" 1)" "$1/read"
        show /srv/home/notes /srv/home/ada/notes /mnt/read/notes
        zfs destroy "$1/read"
      }
      zfs set mountpoint=none tank; zfs set mountpoint=/mnt/backup backup
      zfs create -o mountpoint=/srv/home tank/home; zfs create tank/home/ada; put ada /srv/home/ada/notes
      put monday /srv/home/notes; zfs snapshot -r tank/home@holdfast_1; put tuesday /srv/home/notes; job --initial all`;
    const stories: readonly Story[] = [
      {
        heading: "One file",
        before: "rm /srv/home/notes",
        after: "show /srv/home/notes",
        expected: "monday",
      },
      {
        heading: "A dataset as it was yesterday",
        before: "put broken /srv/home/notes",
        after: "job; both backup",
        expected: "monday ada monday",
      },
      {
        heading: "A new disk",
        before: `patiently zpool destroy -f tank; truncate -s 64M /run/new
          zpool create -o cachefile=none -O mountpoint=none tank /run/new`,
        after: "both backup",
        expected: "monday ada monday",
      },
      {
        heading: "Work on the copy",
        before: "put wednesday /srv/home/notes",
        after: "show /mnt/backup/home/notes /mnt/backup/home/ada/notes",
        expected: "wednesday ada",
      },
      {
        heading: "Bring the changes home",
        before: "put thursday /mnt/backup/home/notes",
        after: "both backup",
        expected: "thursday ada thursday",
      },
      {
        heading: "Undo changes",
        before: `put friday /srv/home/notes
          zfs set readonly=off backup/home; put mine /mnt/backup/home/notes; zfs snapshot backup/home@mine`,
        after: "job; both backup",
        expected: "friday ada friday",
      },
      {
        heading: "Start anew",
        // ZFS on FUSE can't rename what is mounted.
        before: "zfs unmount backup/home/ada; zfs unmount backup/home",
        after: "both backup; zfs list backup/home.old/ada",
        expected: "friday ada friday",
      },
      {
        heading: "Move the copy",
        before: `put saturday /srv/home/notes; truncate -s 64M /run/vault
          zpool create -o cachefile=none -O mountpoint=/mnt/vault vault /run/vault`,
        after: "both vault",
        expected: "saturday ada saturday",
      },
    ];
    const world = await startZfsWorld();
    try {
      await world.createPool("tank");
      await world.createPool("backup");

      const printed = await follow(
        (script) => world.runScript(`cd "${world.folder}" || exit\n${script}`),
        "zfs",
        beginning,
        stories,
      );

      expect(printed).toEqual(stories.map(({ expected }) => expected));
    } finally {
      await world.close();
    }
  },
  TIME_MS,
);

const btrfsObstacle = obstacleToBtrfs();

test.skipIf(btrfsObstacle !== undefined).concurrent(
  `btrfs comes back as the page says${btrfsObstacle === undefined ? "" : `: ${btrfsObstacle}`}`,
  async () => {
    const world = await startBtrfsWorld();
    try {
      const disks = { data: "", backup: "", new: "", vault: "" };
      for (const name of ["data", "backup", "new", "vault"] as const) disks[name] = await world.mount(name);
      const beginning = `
        mount -t tmpfs none /mnt; mkdir /mnt/data /mnt/backup /mnt/vault; export XDG_STATE_HOME=/mnt/state
        mount --bind ${disks.data} /mnt/data; mount --bind ${disks.backup} /mnt/backup; mount --bind ${disks.vault} /mnt/vault
        snapshot() { ls -d "$1"/holdfast_* | tail -n "$2" | head -n 1; }
        both() { show /mnt/data/home/notes /mnt/data/home/ada/notes "$(snapshot "$1/home/.received" 1)/notes"; }
        btrfs subvolume create /mnt/data/home; btrfs subvolume create /mnt/data/home/ada; echo ada >/mnt/data/home/ada/notes
        btrfs subvolume create /mnt/data/home/.holdfast; mkdir /mnt/data/home/.holdfast/home; echo monday >/mnt/data/home/notes
        btrfs subvolume snapshot -r /mnt/data/home /mnt/data/home/.holdfast/home/holdfast_1
        echo tuesday >/mnt/data/home/notes; job --initial all`;
      // What the page's table says of a subvolume below the other.
      const below = [...page.matchAll(/^\|.*`(.* \S*\/home\/ada|.*\/live\/ada)`.*\|$/gm)].map(
        ([, commands = ""]) => withSnapshots(commands),
      );
      const stories: readonly Story[] = [
        {
          heading: "One file",
          before: "rm /mnt/data/home/notes",
          after: "show /mnt/data/home/notes",
          expected: "monday",
        },
        {
          heading: "A dataset as it was yesterday",
          before: "echo broken >/mnt/data/home/notes",
          after: `${below[0]}; job; both /mnt/backup`,
          expected: "monday ada monday",
        },
        {
          heading: "A new disk",
          before: `umount /mnt/data; mount --bind ${disks.new} /mnt/data`,
          after: `${below[1]}; both /mnt/backup`,
          expected: "monday ada monday",
        },
        {
          heading: "Work on the copy",
          before: "echo wednesday >/mnt/data/home/notes",
          after: `${below[2]}; show /mnt/backup/live/notes /mnt/backup/live/ada/notes`,
          expected: "wednesday ada",
        },
        {
          heading: "Bring the changes home",
          before: "echo thursday >/mnt/backup/live/notes; echo eve >/mnt/backup/live/ada/notes",
          after: `${below[3]}; both /mnt/backup`,
          expected: "thursday eve thursday",
        },
        {
          heading: "Remove an old subvolume",
          before: "btrfs subvolume delete /mnt/data/home.old/ada",
          after: "ls /mnt/data >&3",
          expected: "home",
        },
        {
          heading: "Start anew",
          before: "echo friday >/mnt/data/home/notes",
          after: "both /mnt/backup; ls /mnt/backup/home.old/.received",
          expected: "friday eve friday",
        },
        {
          heading: "Move the copy",
          before: "echo saturday >/mnt/data/home/notes",
          after: "both /mnt/vault",
          expected: "saturday eve saturday",
        },
      ];

      const printed = await follow(
        (script) => world.run("bash", ["-c", script]),
        "btrfs",
        beginning,
        stories,
      );

      expect(printed).toEqual(stories.map(({ expected }) => expected));
    } finally {
      await world.close();
    }
  },
  TIME_MS,
);
