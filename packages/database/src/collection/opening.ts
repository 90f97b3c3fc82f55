/* Opens the collections of one call, for a member and for a client. None is created or written before all have passed their rehearsals. */
import { applyReleases, type CollectionRehearsal, tryReleases } from "@holdfast/collection";
import { cancellable, defer, unlessError, warnProgrammer } from "@holdfast/environment/internal";
import { isInMigration, outsideBodies } from "@holdfast/mistakes";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { type Accessors, openOver, type Opened, releaseOf, type Wanted } from "./handle.ts";
import type { Opening } from "./options.ts";

/** How a database or a client reaches its collections. */
export interface Door {
  /** The handle on which the program makes its calls. */
  readonly owner: object;
  /** @throws `ERR_HOLDFAST_DATASET_UNKNOWN` for a missing collection that it does not create. */
  reach(own: Opening, options: { readonly create: boolean }): Promise<Reached>;
}

/** A collection that exists. */
export interface Reached {
  readonly accessors: Accessors;
  /** Adds the method by which the handle joins a transaction. */
  joinable(opened: Opened): object;
}

/** What the calls on one handle have declared for one collection. */
interface Calls {
  /** That of the last call that has succeeded. */
  last?: Opening;
  /** That of the call whose migrations may be running. */
  running?: Opening | undefined;
  /** Settles when all calls that have migrations have ended. */
  ended?: Promise<unknown>;
}

/** A call that has waited this long for the migrations of an earlier one says so. */
const WARNING_MS = 10_000;

const callsOfOwners: WeakMap<object, Map<string, Calls>> = new WeakMap();

/** Resolves with the handle of each collection, or with its rehearsal in a dry run, by its name. */
export function openAll(door: Door, openings: readonly Opening[]): Promise<Record<string, unknown>> {
  const byName = callsOfOwners.getOrInsertComputed(door.owner, () => new Map());
  const mayWrite = !isInMigration();
  const wantedOf = async (own: Opening): Promise<Wanted> => {
    const calls = own.anyShape === true ? undefined : byName.get(own.name);
    // Two rehearsals at once would give each record to the same function twice. That function itself cannot wait for its call.
    if (mayWrite && calls?.ended !== undefined) await afterEarlier(calls.ended, own);
    const running = mayWrite ? undefined : calls?.running;
    return { ...own, mayWrite, listing: own.isBare ? (running ?? calls?.last ?? own) : own };
  };
  const listing = openings.filter((own) => !own.isBare && own.anyShape !== true && own.dryRun !== true);
  const migrating = listing.filter(({ migrations = [] }) => mayWrite && migrations.length > 0);
  const opening = outsideBodies(async () => {
    const wanted = await Promise.all(openings.map(wantedOf));
    for (const own of migrating) byName.getOrInsert(own.name, {}).running = own;
    using _ = defer(() => migrating.forEach(({ name }) => delete byName.get(name)?.running));
    const results = await (openings[0]?.dryRun === true ? tryAll(door, wanted) : applyAll(door, wanted));
    for (const own of listing) byName.getOrInsert(own.name, {}).last = own;
    return Object.fromEntries(openings.map(({ name }, at) => [name, results[at]]));
  });
  for (const { name } of migrating) {
    const calls = byName.getOrInsert(name, {});
    calls.ended = Promise.allSettled([calls.ended, opening]).then(() => {});
  }
  return opening;
}

async function afterEarlier(ended: Promise<unknown>, { name, signal }: Opening): Promise<void> {
  const message = `the opening of "${name}" has waited for 10 s, because an earlier call of this process still migrates that collection. If a function of those migrations waits for this opening, neither ends: pass anyShape: true here`;
  using _ = defer(
    backgroundClock.at(backgroundClock.now() + WARNING_MS, () => warnProgrammer("collection.waits", message)),
  );
  await cancellable(ended, signal, "the opening");
}

async function tryAll(door: Door, all: readonly Wanted[]): Promise<CollectionRehearsal[]> {
  const found = await findAll(door, all);
  const tried = await tryReleases(Array.from(found, ([own, { accessors }]) => releaseOf(accessors, own)));
  // Nothing can go wrong in a collection that does not exist yet.
  return all.map(
    ({ name, listing: { migrations = [] }, indexes }) =>
      tried.get(name) ?? {
        migrations: migrations.flatMap((migration) => (migration.upcoming === true ? [] : migration.name)),
        indexes: indexes.map((index) => index.name),
        recordsCount: 0,
        changedCount: 0,
      },
  );
}

async function applyAll(door: Door, all: readonly Wanted[]): Promise<object[]> {
  // A single collection waits for no other rehearsal, so it is created at once.
  const found = all.length === 1 ? new Map<Wanted, Reached>() : await findAll(door, all);
  const releasesOf = (some: readonly Wanted[]): ReturnType<typeof releaseOf>[] =>
    some.map((own) => releaseOf((found.get(own) as Reached).accessors, own));
  const missing = all.filter((own) => !found.has(own));
  await applyReleases(releasesOf([...found.keys()]), async () => {
    for (const own of missing)
      found.set(own, await door.reach(own, { create: own.mayWrite && own.create !== false }));
    return releasesOf(missing);
  });
  const handles: object[] = [];
  for (const own of all) {
    const reached = found.get(own) as Reached;
    handles.push(reached.joinable(await openOver(reached.accessors, own)));
  }
  return handles;
}

/** The collections that exist. */
async function findAll(door: Door, all: readonly Wanted[]): Promise<Map<Wanted, Reached>> {
  const found = new Map<Wanted, Reached>();
  for (const own of all) {
    const finding = door.reach(own, { create: false });
    const reached = await (own.create === false
      ? finding
      : unlessError(finding, "ERR_HOLDFAST_DATASET_UNKNOWN"));
    if (reached !== undefined) found.set(own, reached);
  }
  return found;
}
