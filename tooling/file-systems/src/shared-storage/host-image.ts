/*
 * The image of a guest that is a host of a cluster: Node.js, Holdfast with its dependencies, an iSCSI initiator and an NFS client.
 *
 * `holdfast` is a command there, and programs below /app import "holdfast".
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installedLibraries } from "@holdfast/dev/installed-libraries";

import { cacheFolder, doOnce } from "../guest/cache-folder.ts";
import { DebianPackages } from "../guest/debian-packages.ts";
import { makeGuestImage } from "../guest/guest-image.ts";
import { outputOf, pathOf } from "../guest/host-commands.ts";
import { kernelIn, unpackKernelImage } from "../guest/kernel.ts";

const REPOSITORY = fileURLToPath(new URL("../../../..", import.meta.url));

/** The parts of the package that a member or a command loads. */
const PACKAGE_PARTS = ["package.json", "dist/command", "dist/commonjs", "dist/module"];

/** What a host has besides. */
export interface HostContents {
  /** Names of this machine's commands. */
  readonly commands?: readonly string[];
  /** Files and folders of this machine, by their paths in the guest. */
  readonly files?: Readonly<Record<string, string>>;
}

/** Bundles Holdfast as it is now, and makes the image in the folder `image`. Debian's packages stay in `~/.cache/holdfast-guests`. */
export function makeHostImage(image: string, contents: HostContents, tell: (line: string) => void): void {
  const cache = cacheFolder("holdfast-guests");
  const root = join(cache, "root");
  doOnce({ cache, mark: "unpacked" }, () => {
    tell(`fetching Debian's packages into ${cache}`);
    unpack(join(cache, "apt"), root);
  });
  outputOf(["npm", "run", "prepare"], { cwd: REPOSITORY });
  const parts = PACKAGE_PARTS.map((place) => ({ place, folder: join(REPOSITORY, place) }));
  const installed = [...parts, ...installedLibraries()].map(
    ({ place, folder }) => [`/app/node_modules/holdfast/${place}`, folder] as const,
  );
  makeGuestImage(image, {
    kernel: kernelIn(root),
    modules: ["sd_mod", "sg", "iscsi_tcp", "nfsv3", "nfsv4"],
    programs: [
      process.execPath,
      ...["iscsid", "iscsiadm"].map((name) => join(root, "sbin", name)),
      ...["flock", ...(contents.commands ?? [])].map((name) => pathOf(name) ?? name),
    ],
    files: { ...Object.fromEntries(installed), ...contents.files },
    setup: [
      "mkdir -p /usr/bin /run/lock /etc/iscsi; ln -s /bin/env /usr/bin/env",
      "ln -s /app/node_modules/holdfast/dist/command/holdfast.cjs /bin/holdfast",
    ].join("\n"),
  });
}

function unpack(folder: string, root: string): void {
  rmSync(root, { recursive: true, force: true });
  const packages = new DebianPackages(folder);
  unpackKernelImage(packages, root);
  packages.unpack(["open-iscsi", ...packages.dependencies("open-iscsi", /^lib(isns|openiscsi)/)], root);
  rmSync(folder, { recursive: true });
}
