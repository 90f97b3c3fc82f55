/*
 * The history of the names in a store. The value of a name is the size of its object: every call reports it, sizes are random, and an
 * append becomes an addition. So the judge of keys can decide whether names are linearizable.
 */
import type { HistoryOperation } from "../judge/history.ts";
import { checkHistory } from "../judge/linearizability.ts";
import { toViolation, type Violation } from "../scenario/violation.ts";

type Call = Pick<HistoryOperation, "k" | "f" | "v" | "old">;

/** Ends a call, or corrects its result. A call that is never ended may take effect at any time, or never. */
export type EndCall = (end: Partial<Pick<HistoryOperation, "f" | "out" | "outcome">>) => void;

/** Records and judges calls on names. */
export class NameHistory {
  readonly #operations: HistoryOperation[] = [];
  #eventCount = 0;

  begin(call: Call): EndCall {
    const id = this.#operations.length;
    const begun = { ...call, id, c: id, calledAt: this.#eventCount++, out: null };
    this.#operations.push({ ...begun, returnedAt: Infinity, outcome: "info" });
    let returnedAt: number | undefined;
    return (end) => {
      returnedAt ??= this.#eventCount++;
      this.#operations[id] = { ...begun, returnedAt, outcome: "ok", ...end };
    };
  }

  violations(): readonly Violation[] {
    const history = { model: "kv", note: undefined, events: [], operations: this.#operations } as const;
    return checkHistory(history).map(toViolation);
  }
}
