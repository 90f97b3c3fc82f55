/*
 * Persistent reservations of SCSI, through `sg_persist`.
 *
 * The type is 5, "write exclusive, registrants only". It ends only when its holder unregisters, which Holdfast never does; a preemption of
 * the holder passes it on. Type 7 would do as well by the standard, but tgt 1.0.85 keeps a pointer to a preempted holder of that type.
 */
import type { ProgramResult } from "@holdfast/host/internal";
import {
  type DiskReservationState,
  type Outcome,
  type Preemption,
  type ReservedDisk,
  type RunTool,
  toolFailure,
  unreadableAnswer,
} from "./reserved-disk.ts";

const TYPE = "--prout-type=5";

/** Exit codes of sg3_utils. */
const OUTCOMES: ReadonlyMap<number, Outcome> = new Map([
  [0, "done"],
  [5, "unsupported"],
  [24, "conflict"],
]);
const UNIT_ATTENTION = 6;

/** A disk reports each past event, such as a reset or a preemption, by refusing one command. It keeps only a few. */
const ATTENTIONS_MAX = 8;

/** A SCSI disk. */
export class ScsiDisk implements ReservedDisk {
  readonly path: string;
  readonly #run: RunTool;
  #isPersistent: boolean | undefined;

  constructor(path: string, run: RunTool) {
    this.path = path;
    this.#run = run;
  }

  async read(signal: AbortSignal): Promise<DiskReservationState> {
    const keys = keysIn(await this.#ask("--read-keys", signal));
    if (keys === undefined) throw unreadableAnswer(`sg_persist --read-keys ${this.path}`);
    const reservation = reservationIn(await this.#ask("--read-reservation", signal));
    if (reservation === undefined) throw unreadableAnswer(`sg_persist --read-reservation ${this.path}`);
    return { keys, reservation };
  }

  async isPersistent(signal: AbortSignal): Promise<boolean> {
    if (this.#isPersistent !== undefined) return this.#isPersistent;
    const result = await this.#send(["--in", "--readonly", "--report-capabilities"], signal);
    if (!OUTCOMES.has(result.code))
      throw toolFailure(`sg_persist --report-capabilities ${this.path}`, result);
    this.#isPersistent = result.output.includes("(PTPL_C): 1");
    return this.#isPersistent;
  }

  async renew(key: bigint, signal: AbortSignal): Promise<Outcome> {
    const keys = [`--param-rk=${hex(key)}`, `--param-sark=${hex(key)}`];
    return await this.#change("--register", [...keys, ...(await this.#persistence(signal))], signal);
  }

  async register(key: bigint, signal: AbortSignal): Promise<Outcome> {
    const parameters = [`--param-sark=${hex(key)}`, ...(await this.#persistence(signal))];
    return await this.#change("--register-ignore", parameters, signal);
  }

  reserve(key: bigint, signal: AbortSignal): Promise<Outcome> {
    return this.#change("--reserve", [`--param-rk=${hex(key)}`, TYPE], signal);
  }

  preempt({ own, victim, action }: Preemption, signal: AbortSignal): Promise<Outcome> {
    const keys = [`--param-rk=${hex(own)}`, `--param-sark=${hex(victim)}`];
    return this.#change(action === "preempt" ? "--preempt" : "--preempt-abort", [...keys, TYPE], signal);
  }

  /** The latest registration of any host decides for the whole disk, so each one must ask. */
  async #persistence(signal: AbortSignal): Promise<readonly string[]> {
    return (await this.isPersistent(signal)) ? ["--param-aptpl"] : [];
  }

  async #ask(action: string, signal: AbortSignal): Promise<string> {
    const result = await this.#send(["--in", "--readonly", action], signal);
    if (result.code !== 0) throw toolFailure(`sg_persist ${action} ${this.path}`, result);
    return result.output.toString();
  }

  async #change(action: string, parameters: readonly string[], signal: AbortSignal): Promise<Outcome> {
    const result = await this.#send(["--out", action, ...parameters], signal);
    const outcome = OUTCOMES.get(result.code);
    if (outcome === undefined) throw toolFailure(`sg_persist ${action} ${this.path}`, result);
    return outcome;
  }

  async #send(args: readonly string[], signal: AbortSignal): Promise<ProgramResult> {
    for (let attempt = 1; ; attempt += 1) {
      const result = await this.#run(["--no-inquiry", ...args, this.path], signal);
      if (result.code !== UNIT_ATTENTION || attempt === ATTENTIONS_MAX) return result;
    }
  }
}

function hex(key: bigint): string {
  return `0x${key.toString(16)}`;
}

/** Undefined unless the list is whole: a key that is missing would count as cut off. */
function keysIn(output: string): readonly bigint[] | undefined {
  const count = /(NO|\d+) registered reservation key/.exec(output)?.[1];
  const keys = (output.match(/^ +0x[\da-f]{1,16}$/gm) ?? []).map((line) => BigInt(line));
  return keys.length === (count === "NO" ? 0 : Number(count)) ? keys : undefined;
}

function reservationIn(output: string): DiskReservationState["reservation"] | undefined {
  if (output.includes("there is NO reservation held")) return "none";
  const type = /scope: LU_SCOPE, +type: (.+)/.exec(output)?.[1];
  if (type === undefined) return undefined;
  return type === "Write Exclusive, registrants only" ? "registrants" : "other";
}
