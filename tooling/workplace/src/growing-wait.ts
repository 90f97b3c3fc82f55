import type { Result } from "./workplace.ts";

/** The last attempt waits at least this long, in seconds. */
const SECONDS_ENOUGH = 40;

/**
 * Runs a command that is meant to give up after its `--wait`, and to say why. On a busy machine it may give up before it has met the reason.
 * So it is run again with longer waits until it names `reason`.
 */
export async function withGrowingWait(
  firstSeconds: number,
  reason: string,
  run: (seconds: string) => Promise<Result>,
): Promise<Result> {
  for (let seconds = firstSeconds; ; seconds *= 3) {
    const result = await run(String(seconds));
    if (result.stderr.includes(reason) || seconds >= SECONDS_ENOUGH) return result;
  }
}
