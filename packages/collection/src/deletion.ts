/* Deletes the records of a range in steps. Each step is a transaction that reads its own page, so it deletes only what is in the range then. */
import { hasCode, MIB, type MaybePromise } from "@holdfast/environment/internal";
import type { Declaration } from "./declaration.ts";
import type { BodyRunner, WriteAccess, Writes } from "./ports.ts";
import type { CursorOptions, RecordRange } from "./types.ts";
import { applyChanges } from "./upkeep.ts";

/**
 * Limits of one transaction of a range deletion. The size of the records is known only afterwards, so the first
 * transactions are small.
 */
const STEP = { firstCount: 8, countMax: 500, bytes: MIB } as const;

const TOO_LARGE = ["ERR_HOLDFAST_TRANSACTION_TOO_LARGE", "ERR_HOLDFAST_CLIENT_LIMIT"];

/** Reads the keys of the next page of records in the range. */
type PageOfKeys = (
  items: Writes,
  page: CursorOptions,
) => MaybePromise<{
  readonly items: readonly { readonly key: string }[];
  readonly cursor: string | undefined;
}>;

/**
 * Deletes the records of a range in several transactions, and resolves with their number.
 *
 * @param range - The range of items that those transactions may touch. Its `limit` is the most records to delete.
 */
export function deleteInSteps(
  access: WriteAccess,
  declaration: Declaration,
  range: RecordRange,
  pageOf: PageOfKeys,
): Promise<number> {
  return access.inSteps((transact) => deleteThrough({ access, declaration, transact }, range, pageOf), range);
}

/** {@link deleteInSteps} within work that has its turn already. */
export async function deleteThrough(
  {
    access,
    declaration,
    transact,
  }: {
    readonly access: WriteAccess;
    readonly declaration: Declaration;
    readonly transact: BodyRunner<Writes>;
  },
  { limit = Infinity, signal }: RecordRange,
  pageOf: PageOfKeys,
): Promise<number> {
  let [doneCount, stepCount, countMax]: [number, number, number] = [0, STEP.firstCount, STEP.countMax];
  for (let cursor: string | undefined = ""; cursor !== undefined && doneCount < limit;) {
    const options: CursorOptions = { cursor, limit: Math.min(stepCount, limit - doneCount) };
    const step = await transact(
      async (items) => {
        const page = await pageOf(items, options);
        const changes = Array.from(new Set(page.items.map(({ key }) => key)), (key) => ({ key }));
        return {
          cursor: page.cursor,
          count: changes.length,
          sizeBytes: await applyChanges(access, items, changes, declaration),
        };
      },
      { signal },
    ).catch((error: unknown) => {
      // The entries of indexes may make a step too large. Within the program's transaction, it may be half done.
      if (stepCount === 1 || access.attempt !== undefined || !hasCode(error, ...TOO_LARGE)) throw error;
    });
    if (step === undefined) {
      countMax = stepCount = Math.ceil(stepCount / 4);
      continue;
    }
    [cursor, doneCount] = [step.cursor, doneCount + step.count];
    stepCount = Math.min(
      4 * stepCount,
      countMax,
      Math.ceil((STEP.bytes * (step.count || 1)) / step.sizeBytes),
    );
  }
  return doneCount;
}
