/*
 * The names of members' sockets and of their directories; admin-socket.ts has the rules.
 */
import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/** Where a command looks. @param file - The real path of the volume, if that is a file. */
export function searchedDirectories(file: string | undefined): ReadonlySet<string> {
  return new Set([
    ...ownDirectories(),
    `/run/user/${userId()}/holdfast`,
    `/run/holdfast/${privateName()}`,
    `/tmp/${privateName()}`,
    ...(file === undefined ? [] : [directoryBeside(file)]),
  ]);
}

/** Directories derived from the environment of this process, the best one first. */
export function ownDirectories(): readonly string[] {
  const { XDG_RUNTIME_DIR: session = "", RUNTIME_DIRECTORY: service = "" } = process.env;
  return [
    ...(session === "" ? [] : [join(session, "holdfast")]),
    // Of a systemd unit with RuntimeDirectory=; there may be several.
    ...(service === "" ? [] : service.split(":").map((directory) => join(directory, privateName()))),
    join(tmpdir(), privateName()),
  ];
}

/** The directory beside a volume's file. */
export function directoryBeside(file: string): string {
  return join(dirname(file), hiddenName());
}

/** The name of that directory. */
export function hiddenName(): string {
  return `.${privateName()}`;
}

/** True for a directory that only this user can enter. */
export function isPrivate(facts: Stats): boolean {
  return facts.isDirectory() && facts.uid === userId() && (facts.mode & 0o077) === 0;
}

/** Not `userInfo`, which throws where the user has no name: containers run as such. */
export function userId(): number {
  return process.getuid?.() ?? 0;
}

/** How the names of the sockets of one device begin. */
export function prefixOf(device: string): string {
  const hash = createHash("sha256");
  return `${hash.update(device).digest("hex").slice(0, 16)}-`;
}

/** The name of this user's directory inside a shared directory. */
function privateName(): string {
  return `holdfast-${userId()}`;
}
