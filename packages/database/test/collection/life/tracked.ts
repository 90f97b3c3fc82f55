/* One collection of a life: its oracle, and what a tool finds in it. */
import type { CollectionStore, Item } from "@holdfast/collection";
import { PRESENT_FORMAT } from "@holdfast/values";
import type { Volume } from "@holdfast/volume-node";
import { storeOver, subjectOf } from "../../../src/collection/called-store.ts";
import type { Collection, Database } from "../../../src/index.ts";
import { all } from "../../stage.ts";
import { END, Oracle } from "./oracle.ts";
import type { Thing } from "./releases.ts";

export type Comparison = readonly [what: string, found: unknown, expected: unknown];

export const numberedKey = (at: number): string => `k${String(at).padStart(2, "0")}`;

export class Tracked {
  oracle: Oracle = new Oracle();
  readonly tool: Collection<Thing>;
  readonly #raw: CollectionStore;

  private constructor(tool: Collection<Thing>, raw: CollectionStore) {
    [this.tool, this.#raw] = [tool, raw];
  }

  /** @param options - Without `create`, the collection must exist. */
  static async open(
    db: Database,
    volume: Volume,
    { name, create }: { name: string; create: boolean },
  ): Promise<Tracked> {
    const tool = await db.collection<Thing>(name, { anyShape: true, create });
    const dataset = await volume.dataset(name);
    return new Tracked(
      tool,
      storeOver(subjectOf(name, PRESENT_FORMAT), (run) => dataset.transaction(run)),
    );
  }

  /** Adds records whose serials are neighbours. */
  async fill(count: number): Promise<void> {
    for (let at = 0; at < count; at += 1)
      this.oracle.records.set(numberedKey(at), { steps: [], knows: [], serial: at, group: at % 3 });
    await this.tool.batch(this.oracle.pairs().map(([key, value]) => ({ key, value })));
  }

  items(prefix: string = ""): Promise<Item[]> {
    return this.#raw.transact((items) => all(items.scan({ prefix })));
  }

  /** The last key that each migration has passed, in their stored order. */
  async positions(): Promise<Map<string, string>> {
    const positions = (await this.items("m")).map(({ key, value }) => ({
      name: key.slice(1),
      ...JSON.parse(new TextDecoder().decode(value)),
    }));
    positions.sort((one, other) => one.order - other.order);
    return new Map(positions.map(({ name, after, isDone }) => [name, isDone ? END : after.slice(1)]));
  }

  async comparisons(): Promise<Comparison[]> {
    const { oracle, tool } = this;
    const pairs = (await all(tool.scan())).map(({ key, value }) => [key, value] as const);
    const twice = pairs.filter(([, { steps }]) => new Set(steps).size < steps.length);
    return [
      ["the records that have passed a migration twice", twice, []],
      ["the records", pairs, oracle.pairs()],
      ["the migrations", [...(await this.positions())], [...oracle.begun]],
      ["the indexes", new Set((await tool.indexes()).map(({ name }) => name)), oracle.indexes],
      ["the problems of the indexes", (await tool.check()).problems, []],
    ];
  }
}
