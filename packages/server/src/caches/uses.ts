/* Records when cached objects were used. Uses are collected, so that reading causes few commits. */
import { type Cancel, unlessError } from "@holdfast/environment/internal";
import type { ObjectHead } from "@holdfast/object-store";
import { NoSpaceError } from "@holdfast/volume";
import type { ObjectChange } from "../objects/object-change.ts";
import type { ServiceContext } from "../service.ts";
import { commitChange } from "./cache-changes.ts";

/** How long uses are collected. */
const COLLECT_MS = 5000;

/** The uses that one server has seen. */
export class Uses {
  readonly #context: Pick<ServiceContext, "objects" | "clock" | "onFatal">;
  /** Times of use by object. */
  readonly #pending: Map<number, number> = new Map();
  #cancelTimer: Cancel | undefined;
  #isClosed = false;

  constructor(context: Pick<ServiceContext, "objects" | "clock" | "onFatal">) {
    this.#context = context;
  }

  /** Notes a use. The first one after a quiet time is recorded at once, because the server of a single command ends soon. */
  note({ id, isCached, usedMs }: ObjectHead): void {
    if (!isCached || this.#isClosed) return;
    const { clock, onFatal } = this.#context;
    const nowMs = Math.max(0, Math.floor(clock.wallMs()));
    this.#pending.set(id, nowMs);
    if (this.#cancelTimer !== undefined) return;
    this.#cancelTimer = clock.at(clock.now() + COLLECT_MS, () => {
      this.#cancelTimer = undefined;
      this.#record().catch(onFatal);
    });
    if (Math.abs(nowMs - usedMs) > COLLECT_MS) this.#record().catch(onFatal);
  }

  /** Writes collected uses into a change. False if some have to wait for the next one. */
  async enter(change: ObjectChange): Promise<boolean> {
    for (const [object, usedMs] of this.#pending) {
      if (!change.takeStep()) return false;
      this.#pending.delete(object);
      const head = await change.tree.head(object);
      if (head !== undefined) await change.tree.touch(head, usedMs);
    }
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  async #record(): Promise<void> {
    let isDone: boolean | undefined = this.#pending.size === 0;
    while (isDone === false)
      isDone = await unlessError(
        commitChange(this.#context.objects, (change) => this.enter(change)),
        NoSpaceError,
      );
  }
}
