/*
 * The calls of the load of transactions, and the ends of its items, as one history for the judge.
 *
 * An item expires exactly when the wall clock reaches its end, so all wall clocks must agree. An owner ends while it is being closed, or
 * after the last call that its process has made with success.
 */
import { isChange, type Item, type Step } from "../judge/item-model.ts";
import { findSerialOrder, type SerialCall } from "../judge/serial-order.ts";
import type { Violation } from "../scenario/violation.ts";

/** A call that is being written down. Until it is answered or dropped, it may take effect or not. */
export interface OpenCall {
  /** What it has found and done so far. */
  steps: readonly Step[];
  /** Its moment lies before now. Only the first answer counts. */
  answer(): void;
  /** It had no effect, and what it found is not judged. */
  drop(): void;
}

/** The process in which a call runs. */
export interface Caller {
  readonly name: string;
  wallMs(): number;
}

interface Recorded {
  readonly title: string;
  readonly process: string;
  readonly call: OpenCall;
  readonly calledAt: number;
  answeredAt: number;
}

/** The history of one run. */
export class ItemHistory {
  /** The wall clock at each position. */
  readonly #timesMs: number[] = [];
  readonly #recorded: Set<Recorded> = new Set();
  /** The process of each owner. */
  readonly #owners: Map<string, string> = new Map();

  begin(caller: Caller, what: string): OpenCall {
    const stamp = (): number => this.#timesMs.push(caller.wallMs()) - 1;
    const call: OpenCall = {
      steps: [],
      answer: () => {
        if (recorded.answeredAt === Infinity) recorded.answeredAt = stamp();
      },
      drop: () => void this.#recorded.delete(recorded),
    };
    const { name } = caller;
    const title = `${what} at ${name}`;
    const recorded: Recorded = { title, process: name, call, calledAt: stamp(), answeredAt: Infinity };
    this.#recorded.add(recorded);
    return call;
  }

  /** Names an owner that ends with the membership of a process, unless a call ends it earlier. */
  addOwner(owner: string, process: string): void {
    this.#owners.set(owner, process);
  }

  violations(): readonly Violation[] {
    const calls = this.#calls();
    const verdict = findSerialOrder([...calls, ...this.#expiries(calls)]);
    switch (verdict.type) {
      case "serial":
        return [];
      case "unknown":
        return [
          { type: "history-undecided", message: `transactions: given up after ${verdict.triedCount} steps` },
        ];
      case "violation": {
        const lines = [
          "no serial order explains the transactions and scans; none of these can come next:",
          ...verdict.stuck.map((call) => this.#describe(call)),
          `the items are ${[...verdict.state.items].map(describeItem).sort().join(" ")}`,
        ];
        return [{ type: "not-serializable", message: lines.join("\n    ") }];
      }
    }
  }

  #calls(): readonly SerialCall[] {
    const lastSuccess = new Map<string, number>();
    for (const { process, calledAt, answeredAt, call } of this.#recorded)
      if (answeredAt < Infinity && endedOwnerOf(call.steps) === undefined) lastSuccess.set(process, calledAt);
    const lostFrom = (process: string): number => lastSuccess.get(process) ?? -1;
    const unclosed = new Map(this.#owners);
    const calls = [...this.#recorded].flatMap(({ title, process, call: { steps }, calledAt, answeredAt }) => {
      const owner = endedOwnerOf(steps);
      if (owner === undefined)
        return answeredAt < Infinity || steps.some(isChange) ? [{ title, steps, calledAt, answeredAt }] : [];
      unclosed.delete(owner);
      // Closing also succeeds in a member that is lost, whose owners last until its eviction.
      const isMember = lostFrom(process) > answeredAt;
      return [
        {
          title,
          steps,
          calledAt: Math.min(calledAt, lostFrom(process)),
          answeredAt: isMember ? answeredAt : Infinity,
        },
      ];
    });
    const losses = Array.from(unclosed, ([owner, process]): SerialCall => ({
      title: `the end of ${process}`,
      steps: [{ type: "end-owner", owner }],
      calledAt: lostFrom(process),
      answeredAt: Infinity,
    }));
    return [...calls, ...losses];
  }

  /** Each lies just before the first position with its time. */
  #expiries(calls: readonly SerialCall[]): readonly SerialCall[] {
    const endsMs = [...new Set(calls.flatMap(({ steps }) => steps.flatMap(endOf)))].sort((a, b) => a - b);
    let position = 0;
    return endsMs.map((endMs, rank) => {
      while ((this.#timesMs[position] ?? Infinity) < endMs) position += 1;
      const at = position - 1 + (rank + 1) / (endsMs.length + 1);
      return { title: "the clock", steps: [{ type: "expire", endMs }], calledAt: at, answeredAt: at };
    });
  }

  #describe({ title, steps, calledAt, answeredAt }: SerialCall): string {
    const [fromMs, toMs] = [calledAt, answeredAt].map((position) => this.#timesMs[Math.ceil(position)]);
    return `${title}, from ${fromMs} to ${toMs}: ${steps.map((step) => JSON.stringify(step)).join(" ")}`;
  }
}

function endedOwnerOf([step]: readonly Step[]): string | undefined {
  return step?.type === "end-owner" ? step.owner : undefined;
}

function endOf(step: Step): readonly number[] {
  const life = step.type === "put" || step.type === "increment" ? step.life : "kept";
  return life === "kept" || life.endMs === undefined ? [] : [life.endMs];
}

function describeItem([key, { value, endMs, owner }]: readonly [string, Item]): string {
  const life = [endMs, owner].filter((part) => part !== undefined).join(", ");
  return life === "" ? `${key}=${value}` : `${key}=${value} (${life})`;
}
