/* The scans of a database that was opened only for reading. Its volume may be *at rest*: without any member. */
import { type DatasetPort, type Pages, ScanExpiredError, type ScanPlan } from "@holdfast/item-store/internal";
import { NoRestError } from "@holdfast/member";
import { type BoundHandle, type Lasting, pagesAtRest } from "@holdfast/volume-node";

interface ReaderScan {
  readonly planIn: (present: DatasetPort) => ScanPlan;
  /** Runs the scan through this process's membership. */
  readonly asMember: () => Pages;
  readonly signal: AbortSignal | undefined;
}

/**
 * Scans a read-only database: directly from the device while the volume has no member, or as a member if a writer has
 * opened it.
 */
export async function* pagesOfReader(
  dataset: Lasting<DatasetPort>,
  { planIn, asMember, signal }: ReaderScan,
): Pages {
  const begun = await dataset.repeat(async (value, membership) => {
    if (!membership.volume.isReadOnly) return undefined;
    const pages = scanPagesAtRest(dataset, { value, membership }, planIn(value));
    return { pages, first: await pages.next() };
  }, signal);
  if (begun === undefined) return yield* asMember();
  await using _ = begun.pages;
  if (begun.first.done !== true) yield begun.first.value;
  yield* begun.pages;
}

/**
 * Scans a volume at rest. Only the opening on which the scan began can read its snapshot, so the scan keeps that
 * opening alive while other calls move on to a newer one.
 */
async function* scanPagesAtRest(
  dataset: Lasting<DatasetPort>,
  own: BoundHandle<DatasetPort>,
  plan: ScanPlan,
): Pages {
  const release = own.membership.keep();
  let latest = own.membership;
  try {
    yield* pagesAtRest({
      pages: own.value.pages(plan),
      async confirm() {
        if (latest.isOver) throw new NoRestError();
        await latest.volume.member.statfs();
      },
      async spare() {
        latest.outdateIfResting();
        const { value, membership } = await dataset.current(undefined);
        latest = membership;
        return await value.spareFor(own.value);
      },
    });
  } catch (error) {
    // The scan's snapshot has expired. The volume is marked for reopening, because a `count` that starts over needs its
    // newer state.
    if (error instanceof ScanExpiredError) own.membership.outdateIfResting();
    throw error;
  } finally {
    await release();
  }
}
