/*
 * Calls on datasets of stamped states. Each dataset is one register in a history: a transaction swaps its state, a snapshot reads it, and a
 * rollback, a clone or a receive writes it.
 */
import { type EndCall, NameHistory } from "../objects/name-history.ts";
import { isDoubtful } from "../scenario/client-calls.ts";
import type { Host } from "../scenario/fleet.ts";
import type { RandomStream } from "../world/random-stream.ts";
import type { BaseCalls } from "./base-calls.ts";
import { type Content, textOf } from "./content.ts";
import type { DatasetAccess, Outcome } from "./dataset-access.ts";
import { STAMP_KEY, StampedStates, STATE_KEYS } from "./stamped-states.ts";
import type { Subject } from "./subjects.ts";

/** Writes, reads and snapshots of whole states. */
export class StateCalls {
  readonly history: NameHistory = new NameHistory();
  readonly #states = new StampedStates();
  readonly #access: DatasetAccess;
  readonly #bases: BaseCalls;
  readonly #random: RandomStream;

  constructor(access: DatasetAccess, bases: BaseCalls) {
    this.#access = access;
    this.#bases = bases;
    this.#random = access.stage.world.random("snapshots/states");
  }

  async write(host: Host, subject: Subject): Promise<Outcome> {
    let end: EndCall | undefined;
    const call = { what: "state-written", host, needs: [], refusals: ["DATASET_READ_ONLY"] };
    const outcome = await this.#access.on(subject, call, (dataset) =>
      dataset.transaction(async (transaction) => {
        end?.({ outcome: "fail" });
        const old = textOf(await transaction.get(STAMP_KEY));
        const writes = this.#states.drawWrites(old, this.#random);
        end = this.history.begin({
          k: subject.name,
          f: "cas",
          old: old ?? null,
          v: writes.get(STAMP_KEY) ?? "",
        });
        for (const [key, value] of writes) {
          if (value === undefined) transaction.delete(key);
          else transaction.put(key, value);
        }
      }),
    );
    if (end !== undefined) settle(end, { subject, outcome });
    return outcome;
  }

  /** Reads all items in one transaction. */
  async read(host: Host, subject: Subject): Promise<void> {
    const end = this.history.begin({ k: subject.name, f: "read" });
    await this.#access.on(subject, { what: "state-read", host, needs: [] }, async (dataset) => {
      const values = await dataset.transaction((transaction) => transaction.getMany(STATE_KEYS));
      if (isDoubtful(this.#access.stage.world)) return;
      const content = new Map(STATE_KEYS.map((key, index) => [key, textOf(values[index])]));
      end({ out: this.#stampOf(subject.name, content) });
    });
  }

  async snapshot(host: Host, subject: Subject): Promise<void> {
    const end = this.history.begin({ k: subject.name, f: "read" });
    let isSeen = false;
    const taken = (): void => {
      // The call ends now, and counts once its result is known.
      if (!isSeen) end({ outcome: "fail" });
    };
    const seen = (content: Content): void => {
      isSeen = true;
      end({ out: this.#stampOf(`a snapshot of ${subject.name}`, content) });
    };
    await this.#bases.take(host, new Map([[subject, { taken, seen }]]));
  }

  /** Records a call that may give a dataset this content, from the moment when it calls `begin`. */
  async replace(
    subject: Subject,
    content: Content,
    call: (begin: () => void) => Promise<Outcome>,
  ): Promise<Outcome> {
    const [k, v] = [subject.name, content.get(STAMP_KEY)];
    let end: EndCall | undefined;
    const outcome = await call(() => {
      end = this.history.begin(v === undefined ? { k, f: "delete" } : { k, f: "write", v });
    });
    if (end !== undefined) settle(end, { subject, outcome });
    return outcome;
  }

  #stampOf(title: string, content: Content): string | null {
    const complaint = this.#states.judge(content);
    if (complaint !== undefined)
      this.#access.stage.onViolation({ type: "not-atomic", message: `${title} is not whole: ${complaint}` });
    return content.get(STAMP_KEY) ?? null;
  }
}

/** A change that meets the destruction of its dataset may have been visible before. */
function settle(
  end: EndCall,
  { subject, outcome }: { readonly subject: Subject; readonly outcome: Outcome },
): void {
  if (outcome === "done") end({ out: true });
  else if (outcome === "refused" && ["coming", "there"].includes(subject.presence)) end({ outcome: "fail" });
}
