/* A collection whose queries depend on included fields and on notes, for the tests of each way to copy a database. */
import type { Database } from "../../src/index.ts";
import { all } from "../stage.ts";

interface Bill {
  readonly tenant: string;
  readonly at?: number;
  readonly due?: number;
  readonly cents: number;
}

const INDEXES = {
  issued: { fields: ["tenant", "at"], include: ["cents"] },
  due: { fields: ["tenant", "due"] },
} as const;

const where = { tenant: "a" };

/** Makes the collection. Resolves with a function that changes an included value, and the records that are noted. */
export async function fillBills(db: Database): Promise<() => Promise<void>> {
  const bills = await db.collection<Bill>("bills", { indexes: INDEXES });
  await bills.batch([
    { key: "early", value: { tenant: "a", at: 1, due: 9, cents: 1 } },
    { key: "foreign", value: { tenant: "b", cents: 5000 } },
    { key: "late", value: { tenant: "a", cents: 20 } },
  ]);
  // The index without included fields gets its notes from this query.
  await bills.page({ where, orderBy: ["due"], limit: 1 });
  return () =>
    bills.batch([
      { key: "early", value: { tenant: "a", at: 1, due: 9, cents: 3 } },
      { key: "late", value: { tenant: "a", at: 2, due: 8, cents: 20 } },
      { key: "draft", value: { tenant: "a", cents: 100 } },
    ]);
}

/** What {@link answersOf} gives for the changed bills. */
export const ANSWERS: object = {
  plans: [
    { index: "issued", readsRecords: false },
    { index: "due", sorts: false },
  ],
  totals: [{ count: 3, sum: { cents: 123 } }],
  lists: ["draft,early,late", "draft,late,early"],
  check: { problemsCount: 0 },
};

/** The queries of a copy. A query in a transaction makes no notes, so its plans show that they were copied. */
export async function answersOf(db: Database): Promise<object> {
  const bills = await db.collection<Bill>("bills");
  const report = { where, sum: ["cents"] } as const;
  return {
    plans: await db.transaction(async (own) => [
      await own.in(bills).explain(report),
      await own.in(bills).explain({ where, orderBy: ["due"] }),
    ]),
    totals: await bills.totals(report),
    lists: await Array.fromAsync(["at", "due"] as const, async (path) =>
      (await all(bills.keys({ where, orderBy: [path] }))).join(),
    ),
    check: await bills.check(),
  };
}

/** What {@link answersOf} gives after {@link replaceDraft}. */
export const LATER_ANSWERS: object = {
  ...ANSWERS,
  totals: [{ count: 3, sum: { cents: 4023 } }],
  lists: ["new,early,late", "new,late,early"],
};

/** Writes to a copy, which must then keep its included values and notes. */
export async function replaceDraft(db: Database): Promise<void> {
  const bills = await db.collection<Bill>("bills");
  await bills.batch([{ key: "draft" }, { key: "new", value: { tenant: "a", cents: 4000 } }]);
}
