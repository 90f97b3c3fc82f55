/*
 * The steps of a sweep that concern the datasets tree and the locks, for the server's own member (docs/internals/protocols/datasets.md). Each step may
 * be repeated.
 */
import {
  DatasetCommand,
  DatasetSection,
  type DatasetTree,
  DESTROYED_PER_MESSAGE,
  DestroyedReply,
  DropSegmentsRequest,
  EMPTY_BODY,
  RemainsReply,
} from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { checkCarriedOver } from "./carry-over.ts";
import { checkSweepTerm } from "./dataset-service.ts";
import { occupiedRanges } from "./occupied-ranges.ts";
import { hasLingering } from "../snapshots/lingering.ts";

/** The most entries that one commit removes. They are adjacent, so they touch few nodes. */
const ENTRIES_PER_COMMIT = 64;

/** The records of destroyed datasets at one server. */
export class SweepService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [DatasetCommand.listDestroyed, () => this.#listDestroyed()],
    [DatasetCommand.strip, this.#step((id) => this.#strip(id))],
    [DatasetCommand.recall, this.#step((id) => this.#context.datasets.bar(id, () => Promise.resolve()))],
    [
      DatasetCommand.findRemains,
      this.#step(async (id) => RemainsReply.encode({ firstBytes: await occupiedRanges(this.#context, id) })),
    ],
    [
      DatasetCommand.forget,
      this.#step((id) => this.#context.committer.mutate(({ datasets }) => datasets.forget(id))),
    ],
  ]);
  readonly #context: ServiceContext;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  #listDestroyed(): Promise<Uint8Array> {
    const { committer } = this.#context;
    checkCarriedOver(committer.committed);
    return committer.readCommitted(async (trees) => {
      const datasets: bigint[] = [];
      for await (const id of trees.datasets.destroyed((each) => hasLingering(trees.datasets, each)))
        if (datasets.push(id) === DESTROYED_PER_MESSAGE) break;
      return DestroyedReply.encode({ datasets });
    });
  }

  #step(take: (dataset: bigint) => Promise<Uint8Array | void>): Handler {
    return async (_rid, body) => {
      const { committer, leadership } = this.#context;
      const { term, dataset } = DropSegmentsRequest.decode(body);
      checkSweepTerm(leadership, term);
      if ((await committer.read(({ datasets }) => datasets.get(dataset))) !== undefined)
        throw new RangeError(`dataset ${dataset} is not destroyed`);
      return (await take(dataset)) ?? EMPTY_BODY;
    };
  }

  async #strip(id: bigint): Promise<void> {
    const { committer, compactor, hooks } = this.#context;
    for (let isBare = false; !isBare;)
      isBare = await committer.mutate((trees) => stripSome(trees.datasets, id));
    compactor.lookForWork();
    await hooks().datasetDestroyed(id);
  }
}

/** Removes bases, for which merges would keep the deleted items, and the ban that would refuse the deletions. False if more is left. */
async function stripSome(tree: DatasetTree, id: bigint): Promise<boolean> {
  if (!(await tree.section(DatasetSection.hold).clear([id], ENTRIES_PER_COMMIT))) return false;
  const bases = (await tree.bases.of(id)).slice(0, ENTRIES_PER_COMMIT);
  for (const base of bases) await tree.bases.remove(base);
  await tree.bans.delete(id);
  return bases.length === 0 && (await tree.properties.clear([id], ENTRIES_PER_COMMIT));
}
