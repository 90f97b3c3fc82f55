/*
 * The time-outs and leases of members on real clocks. With the product's defaults, a stall of half a second replaces a server, so the verdict of
 * a test would depend on the load of the machine. A kill or a close is noticed at once, and waits for none of these times.
 */
import { afterAll, beforeAll, onTestFinished } from "vitest";

const SESSION = { peerTimeoutMs: 4000, greetingTimeoutMs: 3000 };

/** An election and a recovery together must fit into the 10 s for which a call of `open` waits for its next member. */
const QUORUM = { electionTimeoutMs: 4000, deviceStallMs: 30_000 };

/** Each fence waits out `memberTimeoutMs`, so that keeps its default. It starts only after `peerTimeoutMs`, and the leases must fit into it. */
const MEMBER = { recoveryMs: 4000, leaseMs: 1900, ownLeaseMs: 1900 };

const PATIENT = { timing: { ...MEMBER, session: SESSION, quorum: QUORUM }, lockLeaseMs: 30_000 };

/** The running tests and suites that have asked for the defaults. */
let defaultsCount = 0;

/** Says that the running test is about pauses or expiry. The helpers then give its members the product's default times. */
export function keepDefaultTimes(): void {
  defaultsCount += 1;
  onTestFinished(() => void (defaultsCount -= 1));
}

/** As {@link keepDefaultTimes}, for all tests of a file or a `describe`. Concurrent tests need this form. */
export function useDefaultTimes(): void {
  beforeAll(() => void (defaultsCount += 1));
  afterAll(() => void (defaultsCount -= 1));
}

/** The times of the running test, as options of `openVolume`. Undefined if it keeps the defaults. */
export function timeOptions(): object | undefined {
  return defaultsCount > 0 ? undefined : PATIENT;
}

/** The times in which the running test differs from the defaults, in the shape of the option `timing`. */
export function changedTiming(): object {
  return defaultsCount > 0 ? {} : PATIENT.timing;
}

/** The times of the running test, as arguments of `holdfast run`. */
export function timeArguments(): string[] {
  if (defaultsCount > 0) return [];
  const times = Object.entries({ "": MEMBER, "session.": SESSION, "quorum.": QUORUM }).flatMap(
    ([prefix, group]) => Object.entries(group).map(([name, ms]) => `${prefix}${name}=${ms}`),
  );
  return ["--timing", times.join()];
}

interface OpenOptions {
  readonly clock?: unknown;
  readonly volume?: { readonly timing?: unknown } | undefined;
}

/** Calls `open` with `times`, unless the options have their own clock or timing. Programs get this function as text, so it uses no outer name. */
export async function openWithTimes<Options extends OpenOptions, Database>(
  open: (options: Options | undefined) => Promise<Database>,
  options: Options | undefined,
  times: object | undefined,
): Promise<Database> {
  if (times === undefined || options?.clock !== undefined || options?.volume?.timing !== undefined)
    return await open(options);
  try {
    return await open(Object.assign({}, options, { volume: { ...times, ...options?.volume } }));
  } catch (error) {
    if (!String(error).includes('open with other "volume" options')) throw error;
    // A further handle shares the member of the first one, whose times are set.
    return await open(options);
  }
}
