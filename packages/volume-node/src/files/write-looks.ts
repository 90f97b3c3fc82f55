/* Detects writes to a local file by polling its timestamps. That costs a hundredth as much as reading the hints. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { OpenMemberOptions } from "@holdfast/member";
import { repeatTogether } from "@holdfast/platform-node/internal";
import { REST_LOOK_MS } from "@holdfast/quorum/internal";

/** Polls a file for writes. A file that is replaced, removed or inaccessible counts as written, so that its server checks it. */
export function watchWritesOf(given: string): OpenMemberOptions["watchWrites"] {
  // The program may change its working directory.
  const path = resolve(given);
  return (onLook) => {
    let seenMs = changedMsOf(path);
    return repeatTogether(REST_LOOK_MS, () => {
      const formerMs = seenMs;
      seenMs = changedMsOf(path);
      onLook(seenMs === undefined || seenMs !== formerMs);
    });
  };
}

function changedMsOf(path: string): number | undefined {
  try {
    const facts = statSync(path, { throwIfNoEntry: false });
    // The timestamps of a device node do not reflect writes to the disk.
    return facts?.isFile() === true ? facts.ctimeMs + facts.mtimeMs : undefined;
  } catch {
    return undefined;
  }
}
