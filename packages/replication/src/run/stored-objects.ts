/*
 * Sends the objects of a volume's stores that the target lacks after the datasets, and finds those that the source has deleted. An object
 * counts as deleted only if a whole listing of the source has not shown its name.
 */
import type {
  DatasetVersion,
  LackingObjects,
  ObjectsPage,
  ObjectVersion,
  ReceivedPage,
  WantedObject,
} from "@holdfast/environment";
import { messageOf } from "@holdfast/environment/stable";
import { isReceivable } from "../moments/replica-groups.ts";
import { takenRemedy } from "./bring-objects.ts";
import { ask, type CopyContext, persist } from "./copy-context.ts";
import type { VolumeOutcome } from "./outcome.ts";
import { withPatience } from "./patience.ts";
import { isPassing } from "./retries.ts";
import type { DatasetPair } from "./survey.ts";
import { streamObjects } from "./transfer.ts";
import { awaitUnfinished } from "./unfinished-calls.ts";
import { objectsText, type Omission } from "./volume-findings.ts";
import type { VolumeCopy } from "./volume-survey.ts";

/** The step of `main` with which the objects of the stores are sent. */
export interface StoresStep {
  readonly copy: VolumeCopy;
  readonly main: DatasetPair;
  /** The newest snapshot of `main` that both sides have. */
  readonly to: DatasetVersion;
  /** Stores that the target cannot take. */
  readonly withheld: ReadonlyMap<string, Omission>;
  /**
   * True if the replication of a dataset has failed. Its message may already say how to resolve a clash of object
   * names, so that need not be repeated.
   */
  readonly hasFailedDataset: boolean;
}

/** A store is given up after this many objects have failed, because the cause is then probably the store and not the objects. */
const FAILURES_MAX = 16;

const COMPARING = "comparing the objects of the stores";

/**
 * Sends the stored objects that the target lacks, and finds those that the source has deleted. An object that fails
 * does not stop the others. Throws if a side stays out of reach.
 */
export async function bringStoredObjects(
  context: CopyContext,
  step: StoresStep,
): Promise<Pick<VolumeOutcome, "objectsCount" | "deletedObjects">> {
  const sender = new StoreSender(context, step);
  const names = new Set<string>();
  for await (const page of pagesOf(context, sourceListing(context, step.copy))) {
    const objects = objectsToOffer(context, page);
    for (const object of objects) names.add(nameOf(object));
    await sender.bring({ ...page, objects });
  }
  const { source, target } = context.volumes;
  const isCompared = (store: string): boolean =>
    !isSkipped(context, store) && (!source.isConfined || source.stores.has(store));
  const surplus: WantedObject[] = [];
  const listing: Listing = (position, end) =>
    step.copy.target.receivedObjects(step.copy.peers, position, end);
  for await (const { objects } of pagesOf(context, listing))
    surplus.push(...objects.filter((object) => isCompared(object.store) && !names.has(nameOf(object))));
  const deleted = surplus.filter(({ offset }) => offset === undefined);
  if (deleted[0] !== undefined)
    context.findings.notes.push(
      `the source has deleted ${objectsText(deleted.length, deleted[0])}; ${target.url} keeps such an object until a run prunes it and no item there names the object`,
    );
  // The next run resumes an unfinished object.
  return { objectsCount: sender.sentCount, deletedObjects: sender.hasFailed ? deleted : surplus };
}

/** Counts the source's stored objects that the target lacks, and reports them as left out. It sends none. */
export async function countStoredObjects(context: CopyContext, omission: Omission): Promise<void> {
  const { calls } = context.volumes.source;
  for await (const page of pagesOf(context, (position, end) => calls.storedObjects(position, end)))
    await countLacking(context, page, () => omission);
}

/** In a dry run: the objects of the stores that would be sent, those that items name included. */
export async function countPlannedObjects(context: CopyContext, copy: VolumeCopy): Promise<number> {
  const { exists, calls } = context.volumes.target;
  let count = 0;
  for await (const page of pagesOf(context, sourceListing(context, copy))) {
    const objects = objectsToOffer(context, page);
    const offered = { ...page, objects, peers: copy.peers, isOfStores: true };
    count += exists
      ? (await ask(context, COMPARING, (end) => calls.lackingObjects(undefined, offered, end))).wanted.length
      : objects.length;
  }
  return count;
}

class StoreSender {
  sentCount = 0;
  readonly #context: CopyContext;
  readonly #step: StoresStep;
  readonly #withheld: Map<string, Omission>;
  /** The first failure in each store, and how many it has had. */
  readonly #failures: Map<string, Omission & { readonly count: number }> = new Map();
  /**
   * For each store, the report about the first object that was not sent because the target has another object of its
   * name. The report includes the command that resolves the conflict.
   */
  readonly #taken: Map<string, Omission> = new Map();
  /** Set once the sending of objects is given up: the reason why the remaining ones are left out. */
  #end: Omission | undefined;

  constructor(context: CopyContext, step: StoresStep) {
    this.#context = context;
    this.#step = step;
    this.#withheld = new Map(step.withheld);
  }

  get hasFailed(): boolean {
    return this.#end !== undefined || this.#failures.size > 0;
  }

  async bring(page: ObjectsPage): Promise<void> {
    const omissionOf = ({ store }: ObjectVersion): Omission | undefined =>
      this.#end ?? this.#withheld.get(store);
    await countLacking(this.#context, page, omissionOf);
    const objects = page.objects.filter((object) => omissionOf(object) === undefined);
    if (objects.length === 0) return;
    try {
      await this.#send({ ...page, objects });
    } catch (error) {
      if (this.#context.options.signal.aborted) throw error;
      await this.#recover({ ...page, objects }, error);
    }
  }

  /**
   * Handles a failure to send a page of objects. After a lasting error, the objects are sent one by one to find those
   * that fail. After a transient error, all further sending is given up.
   */
  async #recover(page: ObjectsPage, error: unknown): Promise<void> {
    const [first, second] = page.objects;
    if (isPassing(error)) {
      this.#end = { weight: "lacks", reason: messageOf(error) };
      await this.bring(page);
    } else if (second !== undefined) {
      for (const object of page.objects) await this.bring({ ...page, objects: [object] });
    } else if (first !== undefined) {
      const { count = 0, reason = messageOf(error) } = this.#failures.get(first.store) ?? {};
      const failure = { weight: "lacks", reason, count: count + 1 } as const;
      this.#failures.set(first.store, failure);
      if (failure.count >= FAILURES_MAX) this.#withheld.set(first.store, failure);
      this.#context.findings.leaveOut(first, failure);
    }
  }

  async #send(page: ObjectsPage): Promise<void> {
    const context = this.#context;
    const { main, to } = this.#step;
    const { wanted, taken } = await persist(context, async () => {
      await awaitUnfinished(context.options, { side: context.options.target, path: main.targetPath });
      const lacking = await this.#compare(page);
      if (lacking.wanted.length === 0) return lacking;
      context.findings.hasReplacedObjects ||= lacking.wanted.some(({ replaces }) => replaces !== undefined);
      context.feed.tell({ type: "step", path: main.path, to });
      await streamObjects(
        context,
        main,
        { through: [], to, objects: lacking.wanted, isOfStores: true },
        context.tally,
      );
      return lacking;
    });
    const named = wanted.filter(({ replacesNamed }) => replacesNamed === true);
    const again =
      named.length === 0
        ? undefined
        : await persist(context, () => this.#compare({ ...page, objects: named }));
    const waiting = again?.wanted.filter(({ replacesNamed }) => replacesNamed === true) ?? [];
    const reason =
      "it keeps an earlier version, which its items may name, until a snapshot is newer than the change";
    for (const object of waiting) context.findings.leaveOut(object, { weight: "warnings", reason });
    for (const object of taken) context.findings.leaveOut(object, this.#whyTaken(object));
    this.sentCount += wanted.length - waiting.length;
  }

  #compare(page: ObjectsPage): Promise<LackingObjects> {
    const { options, volumes } = this.#context;
    const offered = { ...page, peers: this.#step.copy.peers, isOfStores: true };
    const { target, targetPath } = this.#step.main;
    return withPatience(options, COMPARING, async (end) => {
      // If the target's `main` is no longer a replica, it refuses any offer of objects, even of those that its volume
      // already has. So the volume as a whole is asked first whether anything is lacking.
      if (target !== undefined && !isReceivable(target)) {
        const lacking = await volumes.target.calls.lackingObjects(undefined, offered, end);
        if (lacking.wanted.length + lacking.taken.length === 0) return lacking;
      }
      return await volumes.target.calls.lackingObjects(targetPath, offered, end);
    });
  }

  #whyTaken(object: ObjectVersion): Omission {
    const { options, volumes } = this.#context;
    const reason = "it has another object of that name";
    if (options.skipsTakenObjects) return { weight: "warnings", reason };
    if (this.#step.hasFailedDataset) return { weight: "lacks", reason };
    return this.#taken.getOrInsertComputed(object.store, () => ({
      weight: "lacks",
      reason: `${reason}. ${takenRemedy(volumes.target.url, object)}`,
    }));
  }
}

type Listing = (position: string | undefined, signal: AbortSignal) => Promise<ReceivedPage>;

/**
 * Lists the objects to send. Volumes that share a backup volume share its stores, so a restore from there takes only the
 * objects that were received for its datasets.
 */
function sourceListing({ survey, volumes: { source } }: CopyContext, copy: VolumeCopy): Listing {
  if (source.isWhole) return (position, end) => source.calls.storedObjects(position, end);
  const paths = survey.pairs.map(({ path }) => path);
  return (position, end) => copy.source.receivedObjects(paths, position, end);
}

async function* pagesOf(context: CopyContext, listing: Listing): AsyncGenerator<ReceivedPage> {
  let position: string | undefined;
  do {
    const page: ReceivedPage = await ask(context, "the list of objects", listing.bind(undefined, position));
    yield page;
    position = page.next;
  } while (position !== undefined);
}

/** Reports the objects that are left out, unless the target has them already. */
async function countLacking(
  context: CopyContext,
  page: ObjectsPage,
  omissionOf: (object: ObjectVersion) => Omission | undefined,
): Promise<void> {
  const objects = page.objects.filter((object) => omissionOf(object) !== undefined);
  if (objects.length === 0) return;
  const { calls } = context.volumes.target;
  const { wanted, taken } = await ask(context, COMPARING, (end) =>
    calls.lackingObjects(undefined, { ...page, objects }, end),
  );
  for (const object of [...wanted, ...taken]) {
    const omission = omissionOf(object);
    if (omission !== undefined) context.findings.leaveOut(object, omission);
  }
}

/** The objects of a page that are complete and not in a skipped store. An object with an offset is unfinished. */
function objectsToOffer(context: CopyContext, { objects }: ReceivedPage): readonly ObjectVersion[] {
  return objects.filter(({ store, offset }) => offset === undefined && !isSkipped(context, store));
}

function isSkipped({ options }: CopyContext, store: string): boolean {
  return options.skippedStores.includes(store);
}

/** A unique name for an object. It is unambiguous, because no store has a slash in its name. */
function nameOf({ store, name }: ObjectVersion): string {
  return `${store}/${name}`;
}
