/* Tells the server's process whether members on other event loops depend on it (docs/internals/protocols/leaving.md). */
import type { ProcessRecord } from "@holdfast/volume";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** Tracks, for one reign, whether members of other threads or processes are present. */
export class CompanyService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map();
  readonly #context: ServiceContext;
  /** The present members of other threads and processes. */
  readonly #others: Set<bigint> = new Set();
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  opened(): void {
    this.#tell();
  }

  memberEntered(rid: bigint): void {
    if (this.#context.onCompany !== undefined) this.#meet(rid).catch(this.#context.onFatal);
  }

  memberRemoved(rid: bigint): void {
    if (this.#others.delete(rid)) this.#tell();
  }

  close(): void {
    this.#isClosed = true;
  }

  async #meet(rid: bigint): Promise<void> {
    const { committer, roster, process, operationHost } = this.#context;
    const own = operationHost?.rid ?? 0n;
    const record = await committer.read((trees) => trees.members.get(rid));
    if (record === undefined || rid === own || !roster.isPresent(rid)) return;
    const isPair = roster.timesOf(own)?.deputy === rid || roster.timesOf(rid)?.deputy === own;
    if (isPair || isSameThread(record.process, process)) return;
    this.#others.add(rid);
    this.#tell();
  }

  #tell(): void {
    if (!this.#isClosed) this.#context.onCompany?.(this.#others.size > 0);
  }
}

/** The identity of a worker thread has its own start time. An unknown process counts as another one. */
function isSameThread(first: ProcessRecord, second: ProcessRecord): boolean {
  const fields = ["hostName", "bootId", "namespace", "pid", "startTime"] as const;
  return first.pid !== 0 && fields.every((field) => first[field] === second[field]);
}
