/* The notes of all containers. Each is one write to one file, so their order is the order in time. */
import { readFile } from "node:fs/promises";

/** A `thing` is the leadership, the lock, or a job. The key of a job that was added is put when it runs. */
export type Happening =
  | { readonly type: "put" | "added"; readonly key: string }
  | { readonly type: "counted"; readonly count: number }
  | { readonly type: "began"; readonly thing: string }
  | { readonly type: "ended"; readonly thing: string; readonly isAborted: boolean }
  | { readonly type: "refused" | "killed" };

export type Note = Happening & Readonly<Record<"pid" | "atMs", number>>;

export async function readNotes(path: string): Promise<readonly Note[]> {
  // A kill may cut a note. The next one then stands on the same line.
  const lines = (await readFile(path, "utf8")).match(/\{[^{}]*\}$/gm) ?? [];
  return lines.map((line) => JSON.parse(line) as Note);
}

/** No thing may be held in two places with a live signal, and the lock must give each count once. */
export function breachesIn(notes: readonly Note[]): readonly string[] {
  const [holders, killed, counts] = [new Map<string, number>(), new Set<number>(), new Set<number>()];
  const breaches: string[] = [];
  for (const note of notes) {
    if (note.type === "killed") killed.add(note.pid);
    if (note.type === "ended" && holders.get(note.thing) === note.pid) holders.delete(note.thing);
    if (note.type === "counted") {
      if (counts.has(note.count)) breaches.push(`the count ${note.count} was given twice, at ${note.atMs}`);
      counts.add(note.count);
    }
    if (note.type !== "began" || killed.has(note.pid)) continue;
    const holder = holders.get(note.thing);
    if (holder !== undefined && !killed.has(holder))
      breaches.push(`the processes ${holder} and ${note.pid} both had the ${note.thing}, at ${note.atMs}`);
    holders.set(note.thing, note.pid);
  }
  return breaches;
}

/** The longest time without a confirmed write, and the longest one from a refused call to the next confirmed write. */
export function pausesIn(notes: readonly Note[]): Readonly<Record<"unwrittenMs" | "refusedMs", number>> {
  const longest = { unwrittenMs: 0, refusedMs: 0 };
  let [writtenAtMs, refusedAtMs]: (number | undefined)[] = [];
  for (const { type, atMs } of notes) {
    if (type === "refused") refusedAtMs ??= atMs;
    if (type !== "put") continue;
    longest.unwrittenMs = Math.max(longest.unwrittenMs, atMs - (writtenAtMs ?? atMs));
    longest.refusedMs = Math.max(longest.refusedMs, atMs - (refusedAtMs ?? atMs));
    [writtenAtMs, refusedAtMs] = [atMs, undefined];
  }
  return longest;
}
