import { currentHost } from "@holdfast/host";
import { UsageError } from "./errors.ts";

/** Refuses a feature on a system without POSIX, before it has changed anything. `reason` follows "because". @throws {@link UsageError} */
export function requirePosix(feature: string, reason: string): void {
  const { isPosix, name } = currentHost();
  if (!isPosix) throw new UsageError(`${feature} does not work on ${name}, because ${reason}`);
}
