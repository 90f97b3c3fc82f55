/* Tells from the times of a local file whether any process has written to it. That costs a hundredth of a reading of the hints. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { OpenMemberOptions } from "@holdfast/member";
import { repeatTogether } from "@holdfast/platform-node/internal";
import { REST_LOOK_MS } from "@holdfast/quorum/internal";

/** A file that is replaced, removed or out of reach counts as written, so that its server looks at it itself. */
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
    // The times of a disk's node say nothing about its blocks.
    return facts?.isFile() === true ? facts.ctimeMs + facts.mtimeMs : undefined;
  } catch {
    return undefined;
  }
}
