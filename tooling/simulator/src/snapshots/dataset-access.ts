/*
 * Carries calls on datasets into members, and judges their errors. A call may miss only what is coming or going, and must miss what was
 * gone before it began. It must not fail because another member or the server died.
 */
import { HoldfastError, invariant } from "@holdfast/environment";
import type { Dataset } from "@holdfast/member";
import { hasCode, isOwnFault, type ObjectStage } from "../objects/store-access.ts";
import { isDoubtful } from "../scenario/client-calls.ts";
import type { DatasetMember } from "../scenario/cluster.ts";
import { describeError, type Host } from "../scenario/fleet.ts";
import type { Mortal, Subject } from "./subjects.ts";

/** What a call needs, and how it may be refused. */
export interface Call {
  readonly host: Host;
  readonly needs: readonly Mortal[];
  /** Codes without their common prefix. */
  readonly refusals?: readonly string[];
}

/** A call that is "refused" has had no effect. */
export type Outcome = "done" | "refused" | "unknown";

const MISSING = [
  "DATASET_UNKNOWN",
  "DATASET_DESTROYED",
  "SNAPSHOT_UNKNOWN",
  "SNAPSHOT_DESTROYED",
  "BOOKMARK_UNKNOWN",
];

/** The way into the members for all calls of the load. */
export class DatasetAccess {
  readonly stage: ObjectStage;
  readonly #handles: WeakMap<DatasetMember, Map<Subject, Dataset>> = new WeakMap();
  #nameCount = 0;

  constructor(stage: ObjectStage) {
    this.stage = stage;
  }

  newName(prefix: string): string {
    this.#nameCount += 1;
    return `${prefix}-${this.#nameCount}`;
  }

  count(point: string): void {
    this.stage.counters.add(point);
  }

  complain(message: string): void {
    this.stage.onViolation({ type: "inspection", message });
  }

  /** For an answer that is out of date, which a hidden stop excuses. */
  complainOfStale(message: string): void {
    if (!isDoubtful(this.stage.world)) this.complain(message);
  }

  /** Each process keeps its handles, so calls under cached locks need no server. */
  async open(at: DatasetMember, subject: Subject): Promise<Dataset> {
    const handles = this.#handles.get(at) ?? new Map<Subject, Dataset>();
    this.#handles.set(at, handles);
    const handle = handles.get(subject) ?? (await at.member.dataset(subject.name));
    handles.set(subject, handle);
    return handle;
  }

  /** Like {@link call}, with a dataset opened. */
  on(
    subject: Subject,
    call: Call & { readonly what: string },
    action: (dataset: Dataset, at: DatasetMember) => Promise<void>,
  ): Promise<Outcome> {
    return this.call(call.what, { ...call, needs: [subject, ...call.needs] }, async (at) =>
      action(await this.open(at, subject), at),
    );
  }

  /** Runs `action` in the process on a host. `what` is the point that its success meets. */
  async call(what: string, call: Call, action: (at: DatasetMember) => Promise<void>): Promise<Outcome> {
    const { fleet, world, onViolation } = this.stage;
    const title = `${what} (${call.needs.map(({ name }) => name).join(", ")})`;
    const gone = call.needs.find(({ presence }) => presence === "gone");
    world.note(call.host.name, `${title} begins`);
    const { process } = call.host;
    const end = await fleet.call(call.host, ({ datasets }) => {
      invariant(datasets !== undefined, "only a cluster with datasets gets their load");
      return this.#attempt(title, call, () => action(datasets));
    });
    const isOwn = (error: HoldfastError): boolean =>
      isOwnFault(error) || (hasCode(error, "STORE_CLOSED") && fleet.isLeaving(process));
    if (end.type === "error" && end.error instanceof HoldfastError && !isOwn(end.error))
      onViolation({ type: "unexpected-error", message: `${title}: ${describeError(end.error)}` });
    const outcome = end.type === "value" ? end.value : "unknown";
    world.note(call.host.name, `${title} is ${outcome}`);
    this.count(outcome === "done" ? what : `${what} ${outcome}`);
    if (outcome === "done" && gone !== undefined)
      this.complainOfStale(`${title} succeeded after the destruction of ${gone.name}`);
    return outcome;
  }

  async #attempt(
    title: string,
    { needs, refusals = [] }: Call,
    action: () => Promise<void>,
  ): Promise<Outcome> {
    const areThere = (): boolean => needs.every(({ presence }) => presence === "there");
    const wereThere = areThere();
    try {
      await action();
      return "done";
    } catch (error) {
      if (!hasCode(error, ...MISSING, ...refusals)) throw error;
      this.count(`refusal ${error.code}`);
      if (wereThere && areThere() && hasCode(error, ...MISSING))
        this.complainOfStale(`${title} missed what nobody has destroyed: ${error.message}`);
      return "refused";
    }
  }
}
