/*
 * The record of a contended run: one plain file beside the volume, to which all processes append.
 *
 * Each note is one synchronous write. So it survives the kill of its process, and the order in the file is the order in time.
 */
import { appendFileSync, createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import type { Post, Transfer } from "./books.ts";

/** The kinds of calls. A process has one of each under way. */
export type Activity = "count" | "transfer" | "audit" | "read" | "lock" | "dataset" | "watch";

/** What happened to a process. */
export type Happening =
  | { readonly type: "began"; readonly activity: Activity; readonly transfer?: Transfer }
  | { readonly type: "ended"; readonly activity: Activity }
  | { readonly type: "read"; readonly counter: number }
  | { readonly type: "follows" }
  | { readonly type: "locked"; readonly token: string }
  | { readonly type: "unlocking" }
  | { readonly type: "granted"; readonly token: string }
  | { readonly type: "using" }
  | { readonly type: "still-held" }
  | { readonly type: "saw"; readonly watcher: string; readonly post: Post }
  | { readonly type: "left" }
  | { readonly type: "wrong"; readonly text: string }
  | { readonly type: "logged"; readonly text: string }
  | { readonly type: "killed"; readonly isServer: boolean };

/** One line of the record. */
export type Note = Happening & { readonly worker: string; readonly atMs: number };

/** Appends a note. Its time is from the monotonic clock, which the processes of a Linux host share. */
export function writeNote(path: string, worker: string, happening: Happening): void {
  const note: Note = { ...happening, worker, atMs: Number(process.hrtime.bigint() / 1_000_000n) };
  appendFileSync(path, `${JSON.stringify(note)}\n`);
}

/** The notes in their order. */
export async function* readNotes(path: string): AsyncGenerator<Note> {
  // A kill can cut a write at the end of a page. The next note then stands on the same line, and the cut one was never made.
  for await (const line of createInterface({ input: createReadStream(path) }))
    yield JSON.parse(line.slice(line.lastIndexOf('{"type"'))) as Note;
}
