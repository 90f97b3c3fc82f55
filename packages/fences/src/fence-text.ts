/* The text that names a fence: `NAME[:ARGUMENT][?OPTION=VALUE&…]`. It holds no secret, so it may stand in command lines and logs. */
import { checkFencesWork, FenceSetupError } from "./fence-setup-error.ts";
import type { FenceKind, FenceSetting } from "./fence-kind.ts";
import { RESERVATIONS } from "./reservations/reservations.ts";
import { BLOCKLIST } from "./ceph/blocklist.ts";
import { POWER_FENCE } from "./cluster-labs/power-fence.ts";
import { EXECUTABLE } from "./executable.ts";

/** The fences that ship. */
const KINDS: ReadonlyMap<string, { readonly form: string; readonly kind: FenceKind }> = new Map([
  ["reservations", { form: "reservations", kind: RESERVATIONS }],
  ["ceph", { form: "ceph:POOL/IMAGE", kind: BLOCKLIST }],
  ["clusterlabs", { form: "clusterlabs:AGENT", kind: POWER_FENCE }],
  ["exec", { form: "exec:PATH", kind: EXECUTABLE }],
]);

/** A day: longer times were probably meant in milliseconds. */
const SECONDS_MAX = 86_400;

/** A fence as the user has chosen it. */
export interface ChosenFence {
  readonly name: string;
  readonly kind: FenceKind;
  readonly setting: FenceSetting;
  readonly graceMs: number;
}

/** Reads the text. @throws {@link FenceSetupError} */
export function chooseFence(text: string): ChosenFence {
  const [, name = "", argument = "", query = ""] = /^([^:?]*):?([^?]*)\??(.*)$/s.exec(text) ?? [];
  const kind = KINDS.get(name)?.kind;
  if (kind === undefined) {
    const forms = [...KINDS.values()].map(({ form }) => form).join(", ");
    const remedy = name.includes("/") ? `for an executable, write exec:${name}` : `use ${forms} or none`;
    throw new FenceSetupError({ problem: `"${name}" is not a known fence`, remedy });
  }
  checkFencesWork();
  const options = optionsIn(query, [...kind.optionNames, "timeout", "grace"]);
  const timeoutMs = timeIn(options, "timeout", 0.001) ?? kind.timeoutMs;
  return {
    name,
    kind,
    setting: { argument, options, timeoutMs },
    graceMs: timeIn(options, "grace", 0) ?? kind.graceMs,
  };
}

function optionsIn(query: string, known: readonly string[]): ReadonlyMap<string, string> {
  const options = new Map<string, string>();
  // A plus is no space in a path.
  for (const [name, value] of new URLSearchParams(query.replaceAll("+", "%2B"))) {
    if (!known.includes(name))
      throw new FenceSetupError({ problem: `it has no option "${name}"`, remedy: `use ${known.join(", ")}` });
    if (options.has(name) || !/^\P{Cc}+$/u.test(value))
      throw new FenceSetupError({
        problem: `its option "${name}" is empty, repeated or has a control character`,
        remedy: `write ${name}=VALUE once`,
      });
    options.set(name, value);
  }
  return options;
}

function timeIn(
  options: ReadonlyMap<string, string>,
  name: string,
  leastSeconds: number,
): number | undefined {
  const text = options.get(name);
  if (text === undefined) return undefined;
  const seconds = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : -1;
  if (seconds >= leastSeconds && seconds <= SECONDS_MAX) return Math.round(seconds * 1000);
  throw new FenceSetupError({
    problem: `its option "${name}" is "${text}"`,
    remedy: `give a number of seconds from ${leastSeconds} to ${SECONDS_MAX}`,
  });
}
