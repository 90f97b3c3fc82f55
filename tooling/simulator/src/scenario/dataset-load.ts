/*
 * Members use datasets while others destroy them (X1 to X3 in docs/internals/protocols/datasets.md).
 *
 * A call that begins after a destruction was answered must fail. A call that succeeds must find the dataset whole. In the end a dataset
 * without a name has no mark and no item. Each name is created once, so it stands for one dataset.
 */
import { type Clock, HoldfastError, sleep, utf8 } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import { DatasetDestroyedError, userKey } from "@holdfast/item-store";
import type { Member } from "@holdfast/member";
import { USUAL_MIB } from "../plan/run-config.ts";
import type { DatasetItem } from "@holdfast/check/internal";
import type { RandomStream } from "../world/random-stream.ts";
import type { ClusterWorld } from "./cluster.ts";

/** Few seeds and few datasets, because each sweep takes 256 locks. */
const SEED_SHARE = 0.2;
const DATASETS_MAX = 3;

const DESTROY_SHARE = 0.08;
const THINK_MS_MAX = 80;
const INSPECTION_PAUSE_MS = 500;

/** What the judge knows of one dataset. */
interface Subject {
  readonly name: string;
  readonly id: bigint;
  /** Keys whose put was answered. */
  readonly keys: string[];
  /** "doubtful": a destruction has begun, and none was answered. */
  state: "alive" | "doubtful" | "destroyed";
}

/** The datasets of one run. */
export class DatasetLoad {
  readonly #world: ClusterWorld;
  readonly #entries: () => readonly DatasetItem[];
  readonly #random: RandomStream;
  readonly #isOn: boolean;
  readonly #subjects: Subject[] = [];
  readonly #uninspected: Set<Subject> = new Set();
  #untilMs: number | undefined;
  #nameCount = 0;

  /** @param entries - The datasets tree of the newest commit. */
  constructor(world: ClusterWorld, entries: () => readonly DatasetItem[]) {
    const { damage, volume, load, silenceMs } = world.config;
    this.#world = world;
    this.#entries = entries;
    this.#random = world.random.fork("datasets");
    this.#isOn =
      this.#random.chance(SEED_SHARE) &&
      silenceMs === undefined &&
      damage !== "anything" &&
      volume.sizeMiB === USUAL_MIB &&
      load.clientCount > 0;
  }

  /** Lets a member take part until the run or its process ends. */
  join(member: Member, clock: Clock): void {
    if (!this.#isOn) return;
    this.#run(member, clock).catch((error: unknown) =>
      this.#world.complain(`a call on a dataset failed: ${String(error)}`),
    );
  }

  leftovers(): readonly string[] {
    return Array.from(this.#uninspected, ({ name }) => `the dataset ${name} is not swept`);
  }

  async #run(member: Member, clock: Clock): Promise<void> {
    const { world } = this.#world.watched;
    const handles = new Map<Subject, Dataset>();
    this.#untilMs ??= world.nowMs + this.#world.config.chaosMs;
    while (world.nowMs < this.#untilMs) {
      await this.#despiteFaults(this.#step(member, handles));
      await sleep(clock, this.#random.range(0, THINK_MS_MAX));
    }
    for (;;) {
      await sleep(clock, INSPECTION_PAUSE_MS);
      for (const subject of this.#uninspected) await this.#despiteFaults(this.#inspect(member, subject));
    }
  }

  /** Faults and races cause operating errors. The main load judges which of them a member may have. */
  async #despiteFaults(call: Promise<void>): Promise<void> {
    try {
      await call;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      this.#world.counters.add(`dataset ${error.code}`);
    }
  }

  async #step(member: Member, handles: Map<Subject, Dataset>): Promise<void> {
    const subject = this.#subjects[this.#random.between(0, DATASETS_MAX - 1)];
    if (subject === undefined) return await this.#create(member);
    const handle = handles.get(subject) ?? (await member.dataset(subject.name));
    handles.set(subject, handle);
    if (subject.state === "destroyed" || !this.#random.chance(DESTROY_SHARE))
      return await this.#judgeUse(subject, handle);
    subject.state = "doubtful";
    this.#uninspected.add(subject);
    await member.destroyDataset(subject.name);
    subject.state = "destroyed";
    this.#world.counters.add("dataset destroyed");
  }

  async #create(member: Member): Promise<void> {
    this.#nameCount += 1;
    const { name } = await member.createDataset(`set-${this.#nameCount}`);
    const id = (await member.datasetInfos()).find((info) => info.name === name)?.id;
    if (id === undefined) return this.#world.complain(`the new dataset ${name} is not in the catalog`);
    if (this.#subjects.some((subject) => subject.id === id))
      this.#world.complain(`the number of ${name} was given twice`);
    this.#subjects.push({ name, id, keys: [], state: "alive" });
  }

  async #judgeUse(subject: Subject, handle: Dataset): Promise<void> {
    const wasDestroyed = subject.state === "destroyed";
    try {
      await this.#use(subject, handle);
      if (wasDestroyed) this.#world.complain(`a call on ${subject.name} succeeded after its destruction`);
    } catch (error) {
      if (!(error instanceof DatasetDestroyedError)) throw error;
      if (subject.state === "alive") this.#world.complain(`${subject.name} is gone, and nobody destroyed it`);
    }
  }

  async #use({ name, keys }: Subject, handle: Dataset): Promise<void> {
    const known = keys[this.#random.between(0, 2 * keys.length)];
    if (known !== undefined) {
      if ((await handle.get(known)) === undefined)
        this.#world.complain(`${name} was read without its key ${known}`);
      return;
    }
    const key = `k${keys.length}`;
    await (this.#random.chance(0.5)
      ? handle.put(key, name)
      : handle.transaction(async (transaction) => transaction.put(key, name)));
    keys.push(key);
  }

  async #inspect(member: Member, subject: Subject): Promise<void> {
    const { name, id, state } = subject;
    if (!(await member.datasets()).includes(name)) {
      if (this.#entries().some((entry) => entry.type === "destroyed" && entry.id === id)) return;
      const range = { start: userKey(id, utf8.encode("k")), end: userKey(id, utf8.encode("k~")) };
      for await (const page of member.store.scan(range))
        this.#world.complain(`the sweep of ${name} left ${page.length} items`);
    } else if (state === "destroyed") this.#world.complain(`${name} came back after its destruction`);
    this.#uninspected.delete(subject);
  }
}
