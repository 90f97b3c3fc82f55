/*
 * Calls of `node:fs/promises` that wait while another program holds the file.
 *
 * On Windows, antivirus programs, indexers and backup tools open each new or changed file for a moment. Meanwhile it may be impossible to
 * open, link, rename, replace or delete the file. On other systems each call is made once.
 */
import fs from "node:fs";
import { codeOf } from "@holdfast/environment/stable";
import { monotonicMs, setTimeout } from "@holdfast/environment/real-time";
import { currentHost } from "./current-host.ts";
import type { HoldCodes } from "./host.ts";

/** Enough for the scan of a large file. A missing right to delete looks like a hold, and is reported only after this time. */
const HOLD_MS_MAX = 10_000;

/** The pause between two attempts doubles within these bounds. */
const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 200;

/** Repeats `call` while it fails as it does for a held file. @throws its last error if the hold lasts. */
export async function despiteHolds<T>(use: keyof HoldCodes, call: () => Promise<T>): Promise<T> {
  const untilMs = monotonicMs() + HOLD_MS_MAX;
  for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(PAUSE_MS_MAX, 2 * pauseMs)) {
    try {
      return await call();
    } catch (error) {
      const isHeld = currentHost().files.holdCodes[use].includes(codeOf(error) ?? "");
      if (!isHeld || monotonicMs() >= untilMs) throw error;
    }
    await new Promise<void>((resolve) => {
      setTimeout(resolve, pauseMs);
    });
  }
}

export const open: typeof fs.promises.open = (...given) =>
  despiteHolds("opening", () => fs.promises.open(...given));

export const truncate: typeof fs.promises.truncate = (...given) =>
  despiteHolds("opening", () => fs.promises.truncate(...given));

export const link: typeof fs.promises.link = (...given) =>
  despiteHolds("opening", () => fs.promises.link(...given));

export const rename: typeof fs.promises.rename = (...given) =>
  despiteHolds("removing", () => fs.promises.rename(...given));

export const rm: typeof fs.promises.rm = (...given) =>
  despiteHolds("removing", () => fs.promises.rm(...given));

export const unlink: typeof fs.promises.unlink = (path) =>
  despiteHolds("removing", () => fs.promises.unlink(path));
