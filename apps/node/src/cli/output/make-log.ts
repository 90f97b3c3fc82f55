/*
 * The log of a process that runs for long: lines of JSON on standard error.
 */
import { hexId, visibleJson } from "@holdfast/environment/internal";
import { type Logger, pino } from "pino";
import { concealedJson } from "../call-secrets.ts";
import { LogOutput } from "./log-output.ts";

/** Fields that are 64-bit identities, and are printed in hexadecimal as everywhere else. Other bigints are counts. */
const IDENTITIES: ReadonlySet<string> = new Set([
  "fsid",
  "rid",
  "formerRid",
  "member",
  "server",
  "writer",
  "owner",
]);

/** Makes the log. `level` is the minimum level of its lines. */
export function makeLog(level: string): Logger {
  const output = new LogOutput(2, (count) =>
    log.warn({ event: "log.lines-dropped", count }, "the log could not be written for a while"),
  );
  const shown = { write: (line: string): void => output.write(visibleJson(concealedJson(line))) };
  const log = pino({ level, formatters: { log: readable } }, shown);
  return log;
}

function readable(facts: Record<string, unknown>): Record<string, unknown> {
  const told = Object.entries(facts).map(([name, value]) => {
    if (typeof value !== "bigint") return [name, value] as const;
    return [name, IDENTITIES.has(name) ? hexId(value) : Number(value)] as const;
  });
  return Object.fromEntries(told);
}
