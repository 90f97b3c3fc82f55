/*
 * Carries the calls of the load of transactions into members, and writes each one into the history.
 */
import { sleep } from "@holdfast/environment";
import type { Dataset } from "@holdfast/member";
import { isChange, type Step } from "../judge/item-model.ts";
import { hasCode, type ObjectStage } from "../objects/store-access.ts";
import { isDoubtful } from "../scenario/client-calls.ts";
import type { DatasetMember } from "../scenario/cluster.ts";
import type { Host } from "../scenario/fleet.ts";
import { batch, incrementByLane } from "../scenario/lane-calls.ts";
import { padValue } from "../scenario/values.ts";
import { DatasetAccess } from "../snapshots/dataset-access.ts";
import { openOrCreate } from "../snapshots/side-dataset.ts";
import { type Caller, ItemHistory, type OpenCall } from "./item-history.ts";
import { RangeStates } from "./range-states.ts";
import { partFor, RecordedReads } from "./recorded-reads.ts";
import { type Lease, lifeOf, lifetimeOptionsOf, RecordedTransaction } from "./recorded-transaction.ts";
import { DATASET_NAMES, splitKey } from "./rooms.ts";

/** One change of a batch: a new value, or without a lease a deletion. */
export interface Write {
  readonly key: string;
  readonly lease?: Lease | undefined;
  readonly paddingBytes?: number;
}

/** A member that has opened the datasets of the load. */
interface Seat extends DatasetMember {
  readonly datasets: readonly Dataset[];
  readonly caller: Caller;
}

/** All calls of the load. */
export class ItemCalls {
  readonly history: ItemHistory = new ItemHistory();
  readonly ranges: RangeStates = new RangeStates();
  readonly #stage: ObjectStage;
  readonly #access: DatasetAccess;
  readonly #isRoomy: boolean;
  readonly #seats: WeakMap<DatasetMember, Promise<Seat>> = new WeakMap();

  /** @param isRoomy - True if the volume never needs the space of a scan. */
  constructor(stage: ObjectStage, isRoomy: boolean) {
    this.#stage = stage;
    this.#access = new DatasetAccess(stage);
    this.#isRoomy = isRoomy;
  }

  /** One read outside a transaction. Its moment lies before its first result. */
  async read(host: Host, what: string, read: (reads: RecordedReads) => Promise<unknown>): Promise<void> {
    await this.#call(host, what, async ({ datasets }, call) => {
      const steps: Step[] = [];
      call.steps = steps;
      let isAnswered = false;
      const onFound = (): void => {
        if (!isAnswered) this.#answer(call);
        isAnswered = true;
      };
      try {
        await read(new RecordedReads(datasets, { steps, onFound }));
      } catch (error) {
        if (!hasCode(error, "SCAN_EXPIRED")) throw error;
        this.#access.count("scan-expired");
        if (this.#isRoomy)
          this.#access.complain(`a scan expired on a volume with much space: ${error.message}`);
      }
    });
  }

  /** Only the last run of `body` can take effect. */
  async transact(host: Host, what: string, body: (run: RecordedTransaction) => Promise<void>): Promise<void> {
    await this.#call(host, what, async ({ member, clock, datasets }, call) => {
      const newValue = (): string => this.#access.newName("t");
      const pause = (ms: number): Promise<void> => (ms > 0 ? sleep(clock, ms) : Promise.resolve());
      await member.transaction(async (transaction) => {
        if (call.steps.length > 0) this.#access.count(`${what} repeated`);
        call.steps = [];
        const parts = datasets.map((dataset) => transaction.in(dataset));
        const run = new RecordedTransaction({ parts, newValue, pause });
        await body(run);
        call.steps = run.steps;
      });
      for (const point of this.ranges.pointsOf(call.steps)) this.#access.count(point);
      this.#answer(call);
    });
  }

  /** All keys lie in one dataset. Resolves with the new values. */
  async write(host: Host, writes: readonly Write[]): Promise<readonly string[]> {
    const named = writes.map((write) => ({ ...write, value: this.#access.newName("w") }));
    await this.#call(host, "batch", async ({ datasets }, call) => {
      call.steps = named.map(({ key, lease, value }) =>
        lease === undefined ? { type: "delete", key } : { type: "put", key, value, life: lifeOf(lease) },
      );
      const changes = named.map(({ key, lease, value, paddingBytes = 0 }) => ({
        key: splitKey(key).name,
        ...(lease && { value: padValue(value, paddingBytes), ...lifetimeOptionsOf(lease) }),
      }));
      await batch(partFor(datasets, writes[0]?.key ?? ""), changes, host.member?.datasets?.hasLane);
      this.#answer(call);
    });
    return named.map(({ value }) => value);
  }

  async compareAndSet(host: Host, key: string, expected: string | undefined): Promise<void> {
    await this.#call(host, "compare-and-set", async ({ datasets }, call) => {
      const value = this.#access.newName("c");
      call.steps = [
        { type: "get", key, value: expected },
        { type: "put", key, value, life: {} },
      ];
      const before = expected && padValue(expected, 0);
      if (!(await partFor(datasets, key).compareAndSet(splitKey(key).name, before, padValue(value, 0))))
        call.steps = [{ type: "differ", key, value: expected }];
      this.#answer(call);
    });
  }

  async increment(host: Host, key: string, by: number, lease: Lease): Promise<void> {
    await this.#call(host, "counter increment", async ({ datasets }, call) => {
      const step = { type: "increment", key, by, life: lifeOf(lease) } as const;
      call.steps = [{ ...step, sum: undefined }];
      const [part, { name }, options] = [partFor(datasets, key), splitKey(key), lifetimeOptionsOf(lease)];
      const sum = await (host.member?.datasets?.hasLane === true
        ? incrementByLane(part, name, by, options)
        : part.increment(name, by, options));
      call.steps = [{ ...step, sum }];
      this.#answer(call);
    });
  }

  /** A lease that ends with the member on `host`. Use it there before any time passes. */
  leaseOfMember({ process }: Host): Lease {
    const owner = process?.name ?? "";
    this.history.addOwner(owner, owner);
    return { owner };
  }

  /** The same for a new owner, which also ends when it is closed. */
  leaseOfScope({ process, member }: Host): Lease {
    const owner = this.#access.newName("owner");
    this.history.addOwner(owner, process?.name ?? "");
    return { owner, scope: member?.datasets?.member.itemOwner() };
  }

  /** Closes the owner of a lease. The process that made it must still run on `host`. */
  async close(host: Host, { owner = "", scope }: Lease): Promise<void> {
    await this.#call(host, "owner closed", async (_, call) => {
      call.steps = [{ type: "end-owner", owner }];
      await scope?.close();
      call.answer();
    });
  }

  #answer(call: OpenCall): void {
    if (!call.steps.some(isChange) && isDoubtful(this.#stage.world)) call.drop();
    else call.answer();
  }

  async #call(
    host: Host,
    what: string,
    action: (seat: Seat, call: OpenCall) => Promise<void>,
  ): Promise<void> {
    const name = host.process?.name ?? host.name;
    await this.#access.call(what, { host, needs: [], refusals: ["CONFLICT"] }, async (at) => {
      const opening = this.#seats.get(at) ?? this.#open(at, name);
      this.#seats.set(at, opening);
      const seat = await opening;
      const call = this.history.begin(seat.caller, what);
      try {
        await action(seat, call);
      } catch (error) {
        if (hasCode(error, "CONFLICT")) call.drop();
        throw error;
      }
    });
  }

  async #open(at: DatasetMember, name: string): Promise<Seat> {
    const datasets: Dataset[] = [];
    for (const datasetName of DATASET_NAMES) {
      const dataset = await openOrCreate(at.member, datasetName);
      this.ranges.identify(datasets.length, (await dataset.info()).id);
      datasets.push(dataset);
    }
    return { ...at, datasets, caller: { name, wallMs: () => at.clock.wallMs() } };
  }
}
