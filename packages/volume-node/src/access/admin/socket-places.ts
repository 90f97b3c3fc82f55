/*
 * The names of members' sockets and of their directories; admin-socket.ts has the rules. The shortcut loads this module, so it imports no other.
 */
import type { Stats } from "node:fs";

const path = process.getBuiltinModule("node:path");

/** Stands for ".sock" in the name of a member's socket for the shortcut. */
export const SHORTCUT_ENDING = ".get";

/** The path or address of the shortcut that belongs to an admin socket. */
export function shortcutBeside(socket: string): string {
  return socket.replace(/\.sock$/, SHORTCUT_ENDING);
}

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
    ...(session === "" ? [] : [path.join(session, "holdfast")]),
    // Of a systemd unit with RuntimeDirectory=; there may be several.
    ...(service === "" ? [] : service.split(":").map((directory) => path.join(directory, privateName()))),
    path.join(process.getBuiltinModule("node:os").tmpdir(), privateName()),
  ];
}

/** The directory beside a volume's file. */
export function directoryBeside(file: string): string {
  return path.join(path.dirname(file), hiddenName());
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
  const hash = process.getBuiltinModule("node:crypto").createHash("sha256");
  return `${hash.update(device).digest("hex").slice(0, 16)}-`;
}

/** The name of this user's directory inside a shared directory. */
function privateName(): string {
  return `holdfast-${userId()}`;
}
