/*
 * A disk with persistent reservations, and stand-ins for `sg_persist` and `nvme` on its hosts. Their output and exit codes follow the sources of
 * sg3_utils 1.46 and nvme-cli 2.3, 2.12 and 3.0.
 */
import type { ProgramResult } from "@holdfast/host/internal";
import type { RunTool } from "../src/reservations/reserved-disk.ts";

type Answer = "done" | "conflict" | "unsupported";

/** The state of the disk. Hosts are known by the name of their connection. */
export class ReservingStorage {
  readonly keys: Map<string, bigint> = new Map();
  /** 0 without a reservation. */
  type = 0;
  isPersistent = false;
  canPersist = true;
  canAbort = true;
  hasLongHostIds = true;
  /** What the controller says of itself. One of NVMe 1.2 ignores a request for the extended report. */
  supportsLongHostIds = true;
  /** True: it answers a preemption with success, and does nothing. */
  ignoresPreemptions = false;
  nvmeVersion = "2.3";
  /** So many SCSI commands are refused with a unit attention. */
  attentionsCount = 0;
  /** Counts the commands that may change something. */
  changesCount = 0;

  takesWritesOf(host: string): boolean {
    return this.type === 0 || this.keys.has(host);
  }

  /** Loses keys and reservation. */
  forget(): void {
    this.keys.clear();
    this.type = 0;
  }

  sgPersist(host: string): RunTool {
    return (args) => Promise.resolve(this.#sgPersist(host, args));
  }

  nvme(host: string): RunTool {
    return (args) => Promise.resolve(this.#nvme(host, args));
  }

  #sgPersist(host: string, args: readonly string[]): ProgramResult {
    if (this.attentionsCount > 0) {
      this.attentionsCount -= 1;
      return failed(6, "PR in (Read keys): Unit attention");
    }
    if (args.includes("--in")) return printed(this.#scsiReport(args));
    this.changesCount += 1;
    const answer = this.#scsiChange(host, args);
    if (answer === "done") return printed("");
    return answer === "conflict"
      ? failed(24, "PR out (Preempt): Reservation conflict")
      : failed(5, "PR out (Preempt and abort): bad field in cdb or parameter list");
  }

  #scsiReport(args: readonly string[]): string {
    if (args.includes("--report-capabilities"))
      return `Report capabilities response:\n  Persist Through Power Loss Capable(PTPL_C): ${Number(this.canPersist)}\n`;
    const head = "  PR generation=0x4, ";
    if (args.includes("--read-reservation")) {
      const type = this.type === 5 ? "Write Exclusive, registrants only" : "Exclusive Access";
      if (this.type === 0) return `${head}there is NO reservation held\n`;
      return `${head}Reservation follows:\n    Key=0x1\n    scope: LU_SCOPE,  type: ${type}\n`;
    }
    const lines = [...this.keys.values()].map((key) => `    0x${key.toString(16)}\n`);
    if (lines.length === 0) return `${head}there are NO registered reservation keys\n`;
    return `${head}${lines.length} registered reservation ${lines.length === 1 ? "key follows" : "keys follow"}:\n${lines.join("")}`;
  }

  #scsiChange(host: string, args: readonly string[]): Answer {
    const [own, other] = [valueOf(args, "param-rk"), valueOf(args, "param-sark")];
    if (args.includes("--reserve")) return this.#reserve(host, own, valueOf(args, "prout-type"));
    if (args.includes("--preempt-abort") && !this.canAbort) return "unsupported";
    if (args.some((word) => word.startsWith("--preempt"))) return this.#preempt(host, own, other);
    const asksToPersist = args.includes("--param-aptpl");
    if (asksToPersist && !this.canPersist) return "unsupported";
    if (args.includes("--register") && (this.keys.get(host) ?? 0n) !== own) return "conflict";
    this.keys.set(host, other);
    this.isPersistent = asksToPersist;
    return "done";
  }

  #nvme(host: string, words: readonly string[]): ProgramResult {
    if (words[0] === "version") return printed(`nvme version ${this.nvmeVersion}\n`);
    const args = this.nvmeVersion.startsWith("3.") ? [words.slice(0, 2).join("-"), ...words.slice(2)] : words;
    if (args[1] !== "/dev/x") return failed(1, `ERROR: Invalid sub-command '${words[0]}'`);
    if (args[0] === "id-ctrl")
      return {
        code: 0,
        output: Buffer.alloc(4096).fill(Number(this.supportsLongHostIds), 96, 97),
        errors: "",
      };
    if (args[0] === "resv-report") return this.#nvmeReport(args);
    this.changesCount += 1;
    const answer = this.#nvmeChange(host, args);
    if (answer === "done") return printed("NVME Reservation  success\n");
    return answer === "conflict"
      ? failed(
          1,
          "NVMe status: Reservation Conflict: The command was aborted due to a conflict with a reservation held on the accessed namespace(0x4083)",
        )
      : failed(
          1,
          "NVMe status: Invalid Field in Command: A reserved coded value or an unsupported value in a defined field(0x4002)",
        );
  }

  #nvmeReport(args: readonly string[]): ProgramResult {
    const [known, unknown] = this.nvmeVersion.startsWith("1.")
      ? ["--cdw11=1", "--eds"]
      : ["--eds", "--cdw11=1"];
    if (args.includes(unknown)) return failed(1, `resv-report: unrecognized option '${unknown}'`);
    const isExtended =
      args.includes(known) || this.nvmeVersion.localeCompare("2.12", "en", { numeric: true }) >= 0;
    if (this.supportsLongHostIds && isExtended !== this.hasLongHostIds)
      return failed(1, "NVMe status: Host Identifier Inconsistent Format(0x4018)");
    const [entryBytes, keyOffset] = this.hasLongHostIds ? [64, 8] : [24, 16];
    const output = Buffer.alloc(4096);
    output.writeUInt8(this.type, 4);
    output.writeUInt16LE(this.keys.size, 5);
    output.writeUInt8(Number(this.isPersistent), 9);
    for (const [index, key] of [...this.keys.values()].slice(0, 63).entries())
      output.writeBigUInt64LE(key, (index + 1) * entryBytes + keyOffset);
    return { code: 0, output, errors: "" };
  }

  #nvmeChange(host: string, args: readonly string[]): Answer {
    const [own, fresh] = [valueOf(args, "crkey"), valueOf(args, "nrkey")];
    if (args.includes("--racqa=0")) return this.#reserve(host, own, valueOf(args, "rtype"));
    if (args.includes("--racqa=2") && !this.canAbort) return "unsupported";
    if (args[0] === "resv-acquire") return this.#preempt(host, own, valueOf(args, "prkey"));
    if (args.includes("--cptpl=3") && !this.canPersist) return "unsupported";
    const present = this.keys.get(host);
    if (args.includes("--rrega=2") ? present !== own : (present ?? fresh) !== fresh) return "conflict";
    this.keys.set(host, fresh);
    this.isPersistent ||= args.includes("--cptpl=3");
    return "done";
  }

  #reserve(host: string, own: bigint, type: bigint): Answer {
    if (this.keys.get(host) !== own || this.type !== 0) return "conflict";
    this.type = Number(type);
    return "done";
  }

  #preempt(host: string, own: bigint, victim: bigint): Answer {
    const victims = [...this.keys].filter(([, key]) => key === victim);
    if (this.keys.get(host) !== own || victims.length === 0) return "conflict";
    if (!this.ignoresPreemptions) for (const [name] of victims) this.keys.delete(name);
    return "done";
  }
}

function valueOf(args: readonly string[], option: string): bigint {
  return BigInt(args.find((word) => word.startsWith(`--${option}=`))?.split("=")[1] ?? 0);
}

/** The result of a tool that has succeeded. */
export function printed(text: string): ProgramResult {
  return { code: 0, output: Buffer.from(text), errors: "" };
}

/** The result of a tool that has failed. */
export function failed(code: number, errors: string): ProgramResult {
  return { code, output: Buffer.alloc(0), errors };
}
