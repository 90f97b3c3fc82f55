/*
 * A child tells Node.js through a pipe that its program could not be started. That pipe takes the lowest free descriptors. If one of them is
 * also in `stdio`, the child replaces it, and then only exits with 127. So all descriptors up to the marks are kept in use during the start.
 */
import { type ChildProcess, spawn, type SpawnOptions } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { MARK_DESCRIPTOR } from "./marks.ts";

/** `spawn`, for a child whose `stdio` reaches up to the marks of a command tree. */
export function spawnMarked(program: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const fillers: number[] = [];
  try {
    while ((fillers.at(-1) ?? 0) < MARK_DESCRIPTOR) fillers.push(openSync(devNull, "r"));
    return spawn(program, args, options);
  } finally {
    for (const filler of fillers) closeSync(filler);
  }
}
