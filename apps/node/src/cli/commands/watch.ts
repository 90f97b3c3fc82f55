/* `holdfast watch`: prints changes as they happen. If its member ends, it reconnects and resumes from its position. */
import { defer, HoldfastError, sleep } from "@holdfast/environment/internal";
import { type ChangedEntry, parsePosition } from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { watchItems, watchThrough } from "@holdfast/remote";
import { parseLimit, UsageError } from "@holdfast/text";
import type { CommandAccess } from "@holdfast/volume-node";
import { standardError, formatOutput, toJson, writeOut } from "../output/output.ts";
import { type ValueReader, valueReaderOf } from "../output/structured-text.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { withItems } from "../reach/with-items.ts";
import { boundOf, changeRecord, changeText, type DiffFlags } from "./diff.ts";

/** The options, as they were typed. */
export interface WatchFlags extends Omit<DiffFlags, "after"> {
  readonly dataset: string;
  readonly isCollection?: boolean;
  readonly from?: string;
  readonly initial?: boolean;
}

/** Errors that mean that the member has ended, in addition to those of the category "fenced". */
const MEMBER_ENDS: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_MEMBER_GONE",
  "ERR_HOLDFAST_CLOSED",
  "ERR_HOLDFAST_STORE_CLOSED",
  "ERR_HOLDFAST_REOPENING",
]);

const RETRY_PAUSE_MS = 100;

/** Prints changes until the limit, a signal, or the end of the output's reader. */
export async function runWatch(url: string, flags: WatchFlags, reach: ReachOptions): Promise<void> {
  if (flags.dataset.includes("@"))
    throw new UsageError(`"${flags.dataset}" names a snapshot, which never changes: watch its dataset`);
  if (flags.from !== undefined) parsePosition("--from", flags.from);
  await new PrintedWatch(flags, reach).run(url);
}

class PrintedWatch {
  readonly #flags: WatchFlags;
  readonly #reach: ReachOptions;
  readonly #prefix: Uint8Array;
  #leftCount: number;
  /** The position after the last printed change. Undefined until the watch has begun. */
  #position: string | undefined;
  /** The time at which the watch lost its member. */
  #lostMs: number | undefined;

  constructor(flags: WatchFlags, reach: ReachOptions) {
    this.#flags = flags;
    this.#reach = reach;
    this.#prefix = boundOf(flags.prefix, flags) ?? new Uint8Array(0);
    this.#leftCount = parseLimit(flags.limit) ?? Infinity;
  }

  async run(url: string): Promise<void> {
    using _ = defer(() => this.#tell("stopped"));
    while (!(await this.#attempt(url))) await sleep(nodeClock, RETRY_PAUSE_MS);
  }

  /** False if the member has ended, and another one should be tried. */
  async #attempt(url: string): Promise<boolean> {
    try {
      await withItems({ ...this.#flags, url }, { ...this.#reach, use: "changing" }, (access) =>
        this.#follow(access),
      );
      return true;
    } catch (error) {
      this.#lostMs ??= nodeClock.now();
      const isLost =
        error instanceof HoldfastError && (error.category === "fenced" || MEMBER_ENDS.has(error.code));
      const isPatient = nodeClock.now() - this.#lostMs < this.#reach.waitMs;
      if (!isLost || !isPatient || this.#position === undefined) throw error;
      return this.#leftCount === 0;
    }
  }

  async #follow(access: CommandAccess): Promise<void> {
    const { dataset, from } = this.#flags;
    // A quiet dataset must not look like a silent member.
    const waitMsMax = Math.floor(this.#reach.waitMs / 2);
    const read = await valueReaderOf(access, dataset);
    const watcher = watchThrough(
      async (request) => {
        // The watcher requests the next page when the previous one is printed.
        if (request.waitMs > 0) this.#position = request.from;
        return await access.call(watchItems, {
          ...request,
          dataset: { name: dataset },
          waitMs: Math.min(request.waitMs, waitMsMax),
        });
      },
      { prefix: this.#prefix, from: this.#position ?? from },
    );
    const start = await watcher.ready;
    this.#lostMs = undefined;
    if (this.#position === undefined && !(await this.#begin(access, start, read))) return;
    for await (const page of watcher.pages()) {
      const events = page.slice(0, this.#leftCount);
      if (!(await this.#print(events, read))) return;
      this.#position = events.at(-1)?.position;
      this.#leftCount -= events.length;
      if (this.#leftCount === 0) return;
    }
  }

  /** False if the output's reader is gone. */
  async #begin(access: CommandAccess, start: string, read: ValueReader): Promise<boolean> {
    const { dataset, initial = false } = this.#flags;
    for await (const page of initial ? access.pages(dataset, { prefix: this.#prefix }) : [])
      if (!(await this.#print(page, read))) return false;
    this.#position = start;
    this.#tell("watching");
    return true;
  }

  #print(
    changes: readonly (ChangedEntry & { readonly position?: string })[],
    read: ValueReader,
  ): Promise<boolean> {
    const lines = changes.map((change) =>
      this.#reach.isJson
        ? toJson({ ...changeRecord(change, this.#flags, read), position: change.position })
        : changeText(change, this.#flags, read),
    );
    return writeOut(lines.map((line) => `${line}\n`).join(""));
  }

  #tell(state: "watching" | "stopped"): void {
    const position = this.#position;
    if (position === undefined) return;
    standardError().write(
      formatOutput(this.#reach.isJson, { [state]: { position } }, [`${state} at position ${position}`]),
    );
  }
}
