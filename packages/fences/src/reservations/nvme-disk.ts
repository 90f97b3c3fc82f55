/*
 * Reservations of NVMe, through `nvme` of nvme-cli.
 *
 * The type is 5, "write exclusive, all registrants", which lasts while any host is registered. With "registrants only", Linux's target
 * ignores a preemption by the holder. Reports are read as bytes: their text and JSON differ between versions of the tool, and JSON rounds
 * keys.
 *
 * A report does not say which of its two forms it has, and the wrong one would hide keys. Since 2.12 the tool asks for the extended form
 * on its own if the controller supports long host identifiers. So the short form is never asked of such a controller before it has refused
 * the extended one.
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

const ALL_REGISTRANTS = 5;

/** Status codes: success, invalid opcode, invalid field, reservation conflict. */
const OUTCOMES: ReadonlyMap<number | undefined, Outcome> = new Map([
  [0x00, "done"],
  [0x01, "unsupported"],
  [0x02, "unsupported"],
  [0x83, "conflict"],
]);

/** The status for a report in the form that does not fit the length of host identifiers. */
const INCONSISTENT_FORMAT = 0x18;

/** The two forms of a report. The header is as long as an entry. */
const EXTENDED = { entryBytes: 64, keyOffset: 8 } as const;
const SHORT = { entryBytes: 24, keyOffset: 16 } as const;

/** In the data of Identify Controller: CTRATT, whose bit 0 means that host identifiers may have 128 bits. */
const ATTRIBUTES_OFFSET = 96;

type Form = typeof EXTENDED | typeof SHORT;

interface Report extends DiskReservationState {
  readonly isPersistent: boolean;
}

/** An NVMe namespace. */
export class NvmeDisk implements ReservedDisk {
  readonly path: string;
  readonly #namespaceId: number;
  readonly #run: RunTool;
  #majorVersion: number | undefined;
  #supportsLongIds: boolean | undefined;

  constructor(path: string, namespaceId: number, run: RunTool) {
    this.path = path;
    this.#namespaceId = namespaceId;
    this.#run = run;
  }

  async read(signal: AbortSignal): Promise<Report> {
    this.#supportsLongIds ??= await this.#askForLongIds(signal);
    // A disk older than NVMe 1.3 may ignore the request for the extended form.
    let form: Form = this.#supportsLongIds ? EXTENDED : SHORT;
    let result = await this.#askForReport(form, signal);
    if (statusOf(result) === INCONSISTENT_FORMAT) {
      form = form === SHORT ? EXTENDED : SHORT;
      result = await this.#askForReport(form, signal);
    }
    if (result.code !== 0) throw toolFailure(`nvme resv-report ${this.path}`, result);
    const report = reportIn(result.output, form);
    if (report === undefined) throw unreadableAnswer(`nvme resv-report ${this.path}`);
    return report;
  }

  async isPersistent(signal: AbortSignal): Promise<boolean | undefined> {
    const { isPersistent, keys } = await this.read(signal);
    return isPersistent || keys.length > 0 ? isPersistent : undefined;
  }

  renew(key: bigint, signal: AbortSignal): Promise<Outcome> {
    return this.#change("resv-register", ["--rrega=2", `--crkey=${key}`, `--nrkey=${key}`], signal);
  }

  async register(key: bigint, signal: AbortSignal): Promise<Outcome> {
    const outcome = await this.#registerLasting(["--rrega=0", `--nrkey=${key}`], signal);
    if (outcome !== "conflict") return outcome;
    // This host has the key of an earlier boot. Ignoring that key is optional in NVMe, so each one is tried.
    for (const former of new Set((await this.read(signal)).keys)) {
      const replaced = await this.#registerLasting(
        ["--rrega=2", `--crkey=${former}`, `--nrkey=${key}`],
        signal,
      );
      if (replaced !== "conflict") return replaced;
    }
    return "conflict";
  }

  reserve(key: bigint, signal: AbortSignal): Promise<Outcome> {
    return this.#change(
      "resv-acquire",
      ["--racqa=0", `--crkey=${key}`, `--rtype=${ALL_REGISTRANTS}`],
      signal,
    );
  }

  preempt({ own, victim, action }: Preemption, signal: AbortSignal): Promise<Outcome> {
    const parameters = [`--crkey=${own}`, `--prkey=${victim}`, `--rtype=${ALL_REGISTRANTS}`];
    return this.#change(
      "resv-acquire",
      [action === "preempt" ? "--racqa=1" : "--racqa=2", ...parameters],
      signal,
    );
  }

  /** Asks for persistence through power loss, and does without if the disk has none. */
  async #registerLasting(parameters: readonly string[], signal: AbortSignal): Promise<Outcome> {
    const outcome = await this.#change("resv-register", [...parameters, "--cptpl=3"], signal);
    return outcome === "unsupported" ? await this.#change("resv-register", parameters, signal) : outcome;
  }

  async #askForLongIds(signal: AbortSignal): Promise<boolean> {
    const result = await this.#call("id-ctrl", ["--output-format=binary"], signal);
    if (result.code !== 0) throw toolFailure(`nvme id-ctrl ${this.path}`, result);
    if (result.output.length <= ATTRIBUTES_OFFSET) throw unreadableAnswer(`nvme id-ctrl ${this.path}`);
    return (result.output.readUInt8(ATTRIBUTES_OFFSET) & 1) === 1;
  }

  async #askForReport(form: Form, signal: AbortSignal): Promise<ProgramResult> {
    const extended = (await this.#version(signal)) === 1 ? "--cdw11=1" : "--eds";
    return await this.#send(
      "resv-report",
      ["--raw-binary", ...(form === EXTENDED ? [extended] : [])],
      signal,
    );
  }

  async #change(command: string, parameters: readonly string[], signal: AbortSignal): Promise<Outcome> {
    const result = await this.#send(command, parameters, signal);
    const outcome = OUTCOMES.get(statusOf(result));
    if (outcome === undefined) throw toolFailure(`nvme ${command} ${this.path}`, result);
    return outcome;
  }

  #send(command: string, parameters: readonly string[], signal: AbortSignal): Promise<ProgramResult> {
    return this.#call(command, [`--namespace-id=${this.#namespaceId}`, ...parameters], signal);
  }

  /** Version 3 has `nvme resv report` and `nvme id ctrl`, and deprecates the names with a dash. */
  async #call(command: string, parameters: readonly string[], signal: AbortSignal): Promise<ProgramResult> {
    const words = (await this.#version(signal)) >= 3 ? command.split("-") : [command];
    return await this.#run([...words, this.path, ...parameters], signal);
  }

  /** The tool's major version. A build that names none counts as 2. */
  async #version(signal: AbortSignal): Promise<number> {
    if (this.#majorVersion !== undefined) return this.#majorVersion;
    const { output } = await this.#run(["version"], signal);
    this.#majorVersion = Number(/^nvme version (\d+)\./.exec(output.toString())?.[1] ?? 2);
    return this.#majorVersion;
  }
}

/** The disk's status, without the bits about retries. Undefined if the command has not reached the disk. */
function statusOf({ code, errors }: ProgramResult): number | undefined {
  if (code === 0) return 0;
  const status = /^NVMe status:.*\(0x([\da-f]+)\)$/im.exec(errors)?.[1];
  return status === undefined ? undefined : Number.parseInt(status, 16) & 0x7ff || undefined;
}

/**
 * Undefined unless the report is whole. Little-endian:
 *
 *   OFFSET  SIZE  MEANING
 *        4     1  type of the reservation; 0 without one
 *        5     2  number of entries
 *        9     1  1: persists through power loss
 */
function reportIn(bytes: Buffer, { entryBytes, keyOffset }: Form): Report | undefined {
  if (bytes.length < entryBytes) return undefined;
  const [type, count] = [bytes.readUInt8(4), bytes.readUInt16LE(5)];
  if (bytes.length < (count + 1) * entryBytes) return undefined;
  const keys = Array.from({ length: count }, (_, index) =>
    bytes.readBigUInt64LE((index + 1) * entryBytes + keyOffset),
  );
  const held = type === ALL_REGISTRANTS ? "registrants" : "other";
  return { keys, reservation: type === 0 ? "none" : held, isPersistent: bytes.readUInt8(9) === 1 };
}
