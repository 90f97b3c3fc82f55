/* For each step of the rule for choosing an index, a query that only this step decides. */
import type { Value } from "../collection/model/schemas.ts";
import type { Stage } from "./program.ts";

/** @throws if `explain` names another index than the rule does. */
export async function runChoices({ db, is }: Stage): Promise<void> {
  const [where, from] = [{ a: 1 }, is.within({ from: 1 })];
  const cases: [wanted: string | undefined, query: Value, indexes: Record<string, Value>][] = [
    ["y", { where: { a: is.oneOf([1, 2]), b: 1, c: from } }, { x: ["a", "c"], y: ["a", "b"] }],
    ["y", { where: { ...where, c: from }, orderBy: ["b"] }, { x: ["a", "b"], y: ["a", "c"] }],
    ["y", { where, orderBy: ["c"] }, { x: { fields: ["a"], include: ["c"] }, y: ["a", "c"] }],
    ["y", { where, sum: ["c"] }, { x: ["a"], y: { fields: ["a"], include: ["c"] } }],
    ["x", { where }, { y: ["a"], x: ["a"] }],
    [undefined, { where: { c: 1 } }, { x: ["a", "b"] }],
  ];
  for (const [at, [wanted, query, given]] of cases.entries()) {
    const indexes = Object.entries(given).map(([name, own]) => [
      name,
      Array.isArray(own) ? { fields: own } : own,
    ]);
    const things = await db.collection(`things-${at}`, { indexes: Object.fromEntries(indexes) });
    const { index } = await things.explain(query);
    if (index !== wanted) throw new Error(`the choice ${index} in case ${at} differs from the model`);
  }
}
