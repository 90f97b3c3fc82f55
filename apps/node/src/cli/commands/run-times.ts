/*
 * The timing of `holdfast run`: a factor for all times, and single times by name.
 */
import { UsageError } from "@holdfast/text";
import { checkTiming, DEFAULT_MEMBER_TIMING, type MemberTiming } from "@holdfast/volume/internal";

/** Beyond this factor a fail-over would take many minutes. */
const FACTOR_MAX = 1000;

/** A day: timers of Node.js end at 24 days, and some waits are multiples of a time. */
const TIME_MS_MAX = 86_400_000;

const NUMBER = /^\d+(?:\.\d+)?$/;

/** Times that have no entry in the defaults. They follow the other times, so the factor is not applied to them. */
const OPTIONAL_NAMES = ["recoveryMaxMs", "courtesyMs"];

/**
 * Parses `--timing`: a comma-separated list of a factor and of `NAME=MILLISECONDS` entries. The factor
 * applies to the defaults, whatever its position in the list.
 *
 * @throws {@link UsageError} for an unknown name, a value that is not a number, or inconsistent times.
 */
export function timingOf(list: string): MemberTiming {
  const parts = list.split(",");
  const factor = factorOf(parts.filter((part) => !part.includes("=")));
  const named = new Map(parts.filter((part) => part.includes("=")).map(namedTimeOf));
  const scaled = <T extends object>(prefix: string, defaults: T): T =>
    // The keys are those of `defaults`, and each value stays a number.
    Object.fromEntries(
      Object.entries(defaults).map(([key, ms]) => [key, named.get(prefix + key) ?? factor * Number(ms)]),
    ) as T;
  const { session, quorum, ...own } = DEFAULT_MEMBER_TIMING;
  const timing = {
    ...scaled("", own),
    ...Object.fromEntries([...named].filter(([name]) => OPTIONAL_NAMES.includes(name))),
    session: scaled("session.", session),
    quorum: scaled("quorum.", quorum),
  };
  try {
    checkTiming(timing);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new UsageError(`the times of --timing are inconsistent: ${error.message}`);
  }
  return timing;
}

function factorOf([text = "1", ...more]: readonly string[]): number {
  if (more.length > 0) throw new UsageError("--timing takes one factor");
  const factor = Number(text);
  if (NUMBER.test(text) && factor >= 1 && factor <= FACTOR_MAX) return factor;
  throw new UsageError(
    `--timing takes a factor from 1 to ${FACTOR_MAX}, or NAME=MILLISECONDS, not ${JSON.stringify(text)}`,
  );
}

function namedTimeOf(part: string): [string, number] {
  const name = part.slice(0, part.indexOf("="));
  const text = part.slice(name.length + 1);
  const names = timeNames();
  if (!names.includes(name))
    throw new UsageError(
      `--timing has no setting ${JSON.stringify(name)}; the settings are ${names.join(", ")}`,
    );
  const leastMs = name === "courtesyMs" || name === "quorum.flapHoldMaxMs" ? 0 : 1;
  const ms = Number(text);
  if (NUMBER.test(text) && ms >= leastMs && ms <= TIME_MS_MAX) return [name, ms];
  throw new UsageError(
    `--timing ${name} takes ${leastMs} to ${TIME_MS_MAX} milliseconds, not ${JSON.stringify(text)}`,
  );
}

function timeNames(): readonly string[] {
  const { session, quorum, ...own } = DEFAULT_MEMBER_TIMING;
  return [
    ...Object.keys(own),
    ...OPTIONAL_NAMES,
    ...Object.keys(session).map((key) => `session.${key}`),
    ...Object.keys(quorum).map((key) => `quorum.${key}`),
  ];
}
