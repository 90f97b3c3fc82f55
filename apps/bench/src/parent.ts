/* The parent, as a measured process sees it. */
import { once } from "node:events";

/** Says a line. */
export function say(line: string): void {
  process.send?.(line);
}

/** Resolves when the parent has let go. */
export async function parentGone(): Promise<void> {
  await once(process, "disconnect");
}
