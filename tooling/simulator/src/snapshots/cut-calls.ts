/*
 * Snapshots of the datasets under the other loads, judged against their history as one read of all keys.
 *
 * Each member also has a pacer, which writes keys in a lock range of its own. It needs no server, so it goes on at a member that has not
 * heard of a cut.
 */
import type { History, HistoryOperation } from "../judge/history.ts";
import { accountValues } from "../judge/ledger.ts";
import { checkHistory } from "../judge/linearizability.ts";
import { checkMoment } from "../judge/moments.ts";
import { LEDGER_KEYS } from "../scenario/contention-load.ts";
import type { Host } from "../scenario/fleet.ts";
import type { KeySpace } from "../scenario/key-space.ts";
import type { Recorder } from "../scenario/recorder.ts";
import { unpadValue } from "../scenario/values.ts";
import { toViolation, type Violation } from "../scenario/violation.ts";
import type { BaseCalls } from "./base-calls.ts";
import type { Content } from "./content.ts";
import type { DatasetAccess } from "./dataset-access.ts";
import { SIDE_DATASET } from "./side-dataset.ts";
import type { Picture, Subject } from "./subjects.ts";

/** The record of the other loads. */
export interface SharedHistory {
  readonly recorder: Recorder;
  readonly keys: KeySpace;
}

/** One snapshot of both datasets. Their contents have the keys and values of the history. */
interface Cut {
  readonly from: number;
  until: number;
  main?: Content;
  side?: Content;
}

/** Numbers of the pacers in the history. */
const FIRST_PACER = 5000;

const PACED_KEYS_COUNT = 3;

/** The snapshots of the shared datasets. */
export class CutCalls {
  readonly main: Subject = { name: "main", presence: "there", bases: [] };
  readonly side: Subject = { name: SIDE_DATASET, presence: "there", bases: [] };
  readonly #access: DatasetAccess;
  readonly #bases: BaseCalls;
  readonly #shared: SharedHistory;
  readonly #cuts: Cut[] = [];
  #paceCount = 0;

  constructor(access: DatasetAccess, bases: BaseCalls, shared: SharedHistory) {
    this.#access = access;
    this.#bases = bases;
    this.#shared = shared;
  }

  async take(host: Host): Promise<void> {
    const { recorder } = this.#shared;
    const cut: Cut = { from: recorder.position, until: Infinity };
    this.#cuts.push(cut);
    const taken = (): void => {
      cut.until = Math.min(cut.until, recorder.position);
    };
    const pictures = new Map<Subject, Picture>([
      [this.main, { taken, seen: (content) => void (cut.main = this.#mainValues(content)) }],
      [this.side, { taken, seen: (content) => void (cut.side = this.#sideValues(content)) }],
    ]);
    await this.#bases.take(host, pictures);
  }

  /** One write of the pacer of a host. */
  async pace(host: Host): Promise<void> {
    const { fleet } = this.#access.stage;
    const at = host.member?.datasets;
    if (at === undefined) return;
    const index = fleet.hosts.indexOf(host);
    this.#paceCount += 1;
    const [key, value] = [`${index}-pace-${this.#paceCount % PACED_KEYS_COUNT}`, `p${this.#paceCount}`];
    const operation = this.#shared.recorder.begin(FIRST_PACER + index, [{ key, operation: "write", value }]);
    const end = await fleet.call(host, async () => (await this.#access.open(at, this.side)).put(key, value));
    if (end.type === "value") operation.succeed();
    else operation.forget();
  }

  /** Each snapshot has one moment for all keys, and for each key all snapshots fit into one order with the other calls. */
  violations(history: History): readonly Violation[] {
    const { operations } = history;
    const mainKeys = this.#mainValues(new Map());
    const unwritten = operations.filter(({ k }) => !mainKeys.has(k)).map(({ k }) => [k, undefined] as const);
    const reads: HistoryOperation[] = [];
    for (const { main = [], side, ...call } of this.#cuts) {
      const values = new Map([...main, ...(side === undefined ? [] : [...unwritten, ...side])]);
      const complaint = checkMoment(operations, call, values);
      if (complaint !== undefined)
        return [{ type: "not-atomic", message: `a snapshot shows no moment of its call: ${complaint}` }];
      const read = {
        id: 0,
        c: 0,
        f: "read",
        calledAt: call.from,
        returnedAt: call.until,
        outcome: "ok",
      } as const;
      for (const [k, value] of values) reads.push({ ...read, k, out: value ?? null });
    }
    if (reads.length === 0) return [];
    return checkHistory({ ...history, operations: [...operations, ...reads] }).map(toViolation);
  }

  #mainValues(content: Content): Content {
    const { keys } = this.#shared;
    const values = new Map(Array.from(content, ([key, value = ""]) => [key, unpadValue(value) ?? value]));
    const strangers = [...content.keys()].filter((key) => !keys.has(key));
    return new Map([
      ...[...keys.single, ...strangers].map((key) => [key, values.get(key)] as const),
      ...keys.groups.map((group) => [group.name, this.#commonValue(values, group.keys)] as const),
    ]);
  }

  #sideValues(content: Content): Content {
    const others = [...content].filter(([key]) => !LEDGER_KEYS.includes(key));
    const accounts = accountValues(this.#commonValue(content, LEDGER_KEYS));
    if (accounts.size > 0) this.#access.count("snapshot-of-contended");
    return new Map([...others, ...accounts]);
  }

  #commonValue(content: Content, keys: readonly string[]): string | undefined {
    const values = keys.map((key) => content.get(key));
    if (new Set(values).size > 1) {
      const message = `a snapshot has a part of a transaction: ${keys.join(", ")} are ${values.join(" and ")}`;
      this.#access.stage.onViolation({ type: "not-atomic", message });
    }
    return values[0];
  }
}
