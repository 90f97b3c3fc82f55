/*
 * Hands the receipts of evicted members to their processes, and drops those that no process will read (docs/internals/protocols/recovery.md).
 *
 * A missing receipt proves nothing, so dropping one too early makes an outcome unknown, never wrong.
 */
import {
  Command,
  EMPTY_BODY,
  GRANTS_PER_COMMIT,
  ReceiptReply,
  ReceiptRequest,
  RECEIPTS_MAX,
} from "@holdfast/volume/internal";
import type { Handler, Removal, Service, ServiceContext } from "../service.ts";

type Context = Pick<ServiceContext, "committer" | "roster" | "processes" | "hooks" | "onFatal">;

/** The receipts at one server. */
export class ReceiptService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.readReceipt, (_rid, body) => this.#read(ReceiptRequest.decode(body))],
    [Command.dropReceipt, (_rid, body) => this.#drop([ReceiptRequest.decode(body).rid])],
  ]);
  readonly #context: Context;
  /** Members whose removal is awaited. */
  readonly #removals: Map<bigint, PromiseWithResolvers<void>> = new Map();
  #tidying: Promise<void> = Promise.resolve();
  #isTidyDue = false;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
  }

  recovered(): void {
    this.#tidySoon();
  }

  memberRemoved(rid: bigint, how: Removal): void {
    this.#removals.get(rid)?.resolve();
    this.#removals.delete(rid);
    if (how !== "left") this.#tidySoon();
  }

  close(error: unknown): void {
    this.#isClosed = true;
    for (const removal of this.#removals.values()) removal.reject(error);
    this.#removals.clear();
  }

  /** The answer waits for the member's removal, and for the commit of that (W13). */
  async #read({ rid, operation }: ReceiptRequest): Promise<Uint8Array> {
    const { committer, roster } = this.#context;
    // Register the waiter inside the read, so that no removal can happen between the lookup and the wait.
    const removal = await committer.read(async ({ members }) => {
      if ((await members.get(rid)) === undefined) return undefined;
      return this.#removals.getOrInsertComputed(rid, () => Promise.withResolvers<void>());
    });
    roster.want(rid);
    await removal?.promise;
    return await committer.readCommitted(async ({ members }) =>
      ReceiptReply.encode({
        replayed: await members.receipt(rid),
        result: operation === undefined ? undefined : await members.result(rid, operation),
      }),
    );
  }

  async #drop(rids: readonly bigint[]): Promise<Uint8Array> {
    const { committer, hooks } = this.#context;
    await committer.mutate(async ({ members }) => {
      for (const rid of rids) await members.removeReceipt(rid);
    });
    hooks().receiptDropped?.();
    return EMPTY_BODY;
  }

  /** Schedules the removal of stale receipts. All calls during one round share the next round. */
  #tidySoon(): void {
    if (this.#isTidyDue) return;
    this.#isTidyDue = true;
    this.#tidying = this.#tidying
      .then(() => this.#tidy())
      .catch((error: unknown) => {
        // After the end of the reign, the next server repeats the work.
        if (!this.#isClosed && !this.#context.committer.isStopped) this.#context.onFatal(error);
      });
  }

  async #tidy(): Promise<void> {
    const { committer, processes } = this.#context;
    this.#isTidyDue = false;
    if (this.#isClosed) return;
    const receipts = [...(await committer.read(({ members }) => members.receipts()))];
    const newestFirst = receipts.toSorted(([, a], [, b]) => Number(b.evictGeneration - a.evictGeneration));
    const stale: bigint[] = [];
    for (const [index, [rid, { process }]] of newestFirst.entries())
      if (index - stale.length >= RECEIPTS_MAX || (await processes?.hasExited?.(process)) === true)
        stale.push(rid);
    while (stale.length > 0 && !this.#isClosed) await this.#drop(stale.splice(0, GRANTS_PER_COMMIT));
  }
}
