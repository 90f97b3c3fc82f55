/*
 * Reads snapshots and their changes. A snapshot shows the same to every reader for ever, and the changes lead from one base to the other.
 */
import { type Clock, sleep } from "@holdfast/environment";
import type { Host } from "../scenario/fleet.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { collect, type Content, differenceOf, textOf } from "./content.ts";
import type { DatasetAccess } from "./dataset-access.ts";
import { type Base, referenceOf, titleOf } from "./subjects.ts";

const SLOW_PROBABILITY = 0.2;
const ROW_PAUSE_MS_MAX = 20;

/** The readers of the past. */
export class BaseReads {
  readonly #access: DatasetAccess;
  readonly #random: RandomStream;
  /** Keys that any snapshot has shown: a `get` also asks for those that its own snapshot lacks. */
  readonly #keys: Set<string> = new Set();

  constructor(access: DatasetAccess) {
    this.#access = access;
    this.#random = access.stage.world.random("snapshots/reads");
  }

  /** What a base shows. It is read now if nobody has read it; undefined if that fails. */
  async contentOf(host: Host, base: Base): Promise<Content | undefined> {
    if (base.picture.content === undefined && base.kind === "snapshot") await this.read(host, base);
    return base.picture.content;
  }

  /** Scans a snapshot, and gets some keys. */
  async read(host: Host, base: Base): Promise<void> {
    const { subject, name, picture } = base;
    await this.#access.on(
      subject,
      { what: "snapshot-read", host, needs: [base] },
      async (dataset, { clock }) => {
        const snapshot = dataset.at(name);
        const found = await collect(snapshot.scan(), this.#drawPause(clock));
        if (picture.content === undefined) picture.seen(found);
        const expected = (picture.content ??= found);
        this.#judge(`${titleOf(base)} has changed`, differenceOf({ found, expected }));
        for (const key of found.keys()) this.#keys.add(key);
        const keys = this.#random.shuffle([...this.#keys]).slice(0, 8);
        const values = await snapshot.getMany(keys);
        const gotten = new Map(keys.map((key, index) => [key, textOf(values[index])]));
        this.#judge(
          `a get at ${titleOf(base)} contradicts the scan`,
          differenceOf({ found: gotten, expected }, keys),
        );
      },
    );
  }

  /** Lists the changes between two bases in two parts, as after a break. */
  async changes(host: Host, { from, to }: { readonly from: Base; readonly to: Base }): Promise<void> {
    const [before, expected] = [await this.contentOf(host, from), await this.contentOf(host, to)];
    if (before === undefined || expected === undefined) return;
    const call = { what: `changes-from-${from.kind}`, host, needs: [from, to] };
    await this.#access.on(to.subject, call, async (dataset, { clock }) => {
      const span = { from: referenceOf(from), to: to.name };
      const head = await collect(dataset.changes({ ...span, limit: this.#random.between(1, 8) }));
      const rest = await collect(
        dataset.changes({ ...span, after: [...head.keys()].at(-1) }),
        this.#drawPause(clock),
      );
      const title = `the changes from ${titleOf(from)} to ${to.name}`;
      this.#judge(
        `${title} repeat a key`,
        [...head.keys()].find((key) => rest.has(key)),
      );
      this.#judge(
        `after ${title}`,
        differenceOf({ found: new Map([...before, ...head, ...rest]), expected }),
      );
      if ([...before.keys()].some((key) => !expected.has(key)))
        this.#access.count(`deletion-since-${from.kind}`);
    });
  }

  #judge(title: string, fault: string | undefined): void {
    if (fault !== undefined) this.#access.complain(`${title}: ${fault}`);
  }

  #drawPause(clock: Clock): (() => Promise<void>) | undefined {
    if (!this.#random.chance(SLOW_PROBABILITY)) return undefined;
    return () => sleep(clock, this.#random.range(0, ROW_PAUSE_MS_MAX));
  }
}
