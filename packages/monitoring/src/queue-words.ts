/* The texts about queues that the command and the status page share. */
import type { QueueSummary, Schedule } from "@holdfast/job-queue/internal";
import { timeText } from "@holdfast/text";
import { notesOfMarkedJson } from "@holdfast/values";
import { counted } from "./figures.ts";

/** A value may have thousands of typed parts, and long names. These limits keep their list to a few lines. */
const SHOWN_TYPES_MAX = 20;
const PATH_LENGTH_MAX = 100;

const UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

/** Describes when a schedule fires. */
export function timingText({ timing, skipIfUnfinished }: Schedule): string {
  const when =
    "cron" in timing ? `${timing.cron} (${timing.timeZone})` : `every ${intervalText(timing.everyMs)}`;
  return skipIfUnfinished === true ? `${when}, unless its last job is unfinished` : when;
}

/** An interval in the largest unit that gives it exactly. */
function intervalText(everyMs: number): string {
  const [unit, sizeMs] = UNITS.find(([, each]) => everyMs % each === 0) ?? [];
  if (unit === undefined) return `${everyMs} ms`;
  return everyMs === sizeMs ? unit : counted(everyMs / sizeMs, unit);
}

/** A phrase for each limit that may keep the jobs of a queue waiting. */
export function limitTexts({ limits }: QueueSummary): readonly string[] {
  const { concurrency, rateLimit, heldUntilMs } = limits ?? {};
  return [
    concurrency !== undefined && `at most ${counted(concurrency, "job")} at once`,
    rateLimit !== undefined && `at most ${counted(rateLimit.max, "start")} in ${rateLimit.durationMs} ms`,
    heldUntilMs !== undefined && `no starts until ${timeText(heldUntilMs)} after a RateLimitError`,
  ].filter((text) => text !== false);
}

/** Names the types in a stored value of a job that its JSON does not show. Undefined if it has none. */
export function typesText(text: string): string | undefined {
  const notes = notesOfMarkedJson(text);
  if (notes.length === 0) return undefined;
  const shown = notes
    .slice(0, SHOWN_TYPES_MAX)
    .map(([path, type]) => (path === "" ? type : `${type} at ${shortened(path, PATH_LENGTH_MAX)}`));
  return `types: ${shown.join(", ")}${notes.length > shown.length ? ` and ${notes.length - shown.length} more` : ""}`;
}

/** A text of at most this length, which ends with "…" if it was cut. No character is cut in half. */
export function shortened(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1).replace(/\p{Cs}$/u, "")}…` : text;
}
