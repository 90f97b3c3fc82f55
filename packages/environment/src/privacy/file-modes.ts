/* Who may open the files that hold data and keys. The umask of a process can only take rights away from these modes. */
import type { Logger } from "../ports/ports.ts";
import { pathOperand, suggestedCommand } from "../text/shell-words.ts";

/** A new volume. Reading it is enough to join it, because it holds the key of its members. */
export const VOLUME_MODE = 0o660;

/** A file that only its owner may open. */
export const OWNER_MODE = 0o600;

/** Warns if every user of the host may read or change a key file. Pipes and devices are not judged. */
export function warnOfOpenKey(
  log: Pick<Logger, "warn">,
  path: string,
  file: { readonly mode: number; isFile(): boolean },
): void {
  if (!file.isFile() || (file.mode & 0o006) === 0) return;
  const remedy = suggestedCommand(["chmod", "600", pathOperand(path)]);
  log.warn(
    { event: "key.open-to-others", path, mode: modeText(file.mode), remedy },
    "a key file is open to other users",
  );
}

/** The permissions of a mode, as `chmod` takes them. */
export function modeText(mode: number): string {
  return (mode & 0o777).toString(8).padStart(3, "0");
}
