/* The warnings of migrations. Like errors, they name no values. */
import { visible, warnProgrammer } from "@holdfast/environment/internal";

/** Limit of the warnings of a process. A text may name a record, and a collection has any number of them. */
const WARNINGS_MAX = 1000;

const given: Set<string> = new Set();

/**
 * Gives each text once.
 *
 * - `migration.failed`: a migration has thrown a value that cannot carry the record's key.
 * - `migration.late`: a migration runs out of its order.
 */
export function warnOnce(code: `migration.${"failed" | "late"}`, text: string): void {
  if (given.has(text) || given.size >= WARNINGS_MAX) return;
  given.add(text);
  warnProgrammer(code, visible(text));
}
