/*
 * The names of members' sockets and of their directories; admin-socket.ts has the rules.
 */
import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/**
 * The directories in which a command searches for sockets.
 * @param file - The real path of the volume, if that is a file.
 */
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
    // systemd sets this variable for a unit with RuntimeDirectory=. It may list several directories.
    ...(service === "" ? [] : service.split(":").map((directory) => join(directory, privateName()))),
    join(tmpdir(), privateName()),
  ];
}

/** The directory beside a volume's file. */
export function directoryBeside(file: string): string {
  return join(dirname(file), hiddenName());
}

/** The name of the socket directory beside a volume's file. */
export function hiddenName(): string {
  return `.${privateName()}`;
}

/** True for a directory that only this user can enter. */
export function isPrivate(facts: Stats): boolean {
  return facts.isDirectory() && facts.uid === userId() && (facts.mode & 0o077) === 0;
}

/** The numeric user id. `os.userInfo` would throw for a user without a name, as is common in containers. */
export function userId(): number {
  return process.getuid?.() ?? 0;
}

/** The common prefix of the socket names of one device. */
export function prefixOf(device: string): string {
  const hash = createHash("sha256");
  return `${hash.update(device).digest("hex").slice(0, 16)}-`;
}

/** The name of this user's directory inside a shared directory. */
function privateName(): string {
  return `holdfast-${userId()}`;
}
