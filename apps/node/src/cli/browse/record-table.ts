/* Chooses the columns for the records of a page, and fills their cells. */
import { elementsAt, valueAt } from "@holdfast/collection";
import { type Content, markup, shownName } from "@holdfast/http";
import { shortened } from "@holdfast/monitoring";
import { IN_CELL, shownField } from "./values.ts";

/** A field gets a column if this share of the records has it. */
const FREQUENT = 0.25;
const COLUMNS_MAX = 50;

/**
 * Builds the column headings and the cells of a table of records. The fields that get no column of their own share the
 * last column.
 *
 * @param indexed - The paths of indexed fields, whose columns come first.
 */
export function tableOf(
  records: readonly unknown[],
  indexed: readonly string[],
): { readonly columns: Content[]; readonly cells: Content[][] } {
  const fields = records.map((record) => new Map<string, unknown>(Object.entries(record ?? {})));
  const counts = new Map<string, number>();
  for (const own of fields) for (const name of own.keys()) counts.set(name, (counts.get(name) ?? 0) + 1);
  const frequent = [...counts]
    .filter(([, count]) => count >= FREQUENT * records.length)
    .map(([name]) => name);
  const names = new Set([...new Set([...indexed, ...frequent])].slice(0, COLUMNS_MAX));
  const others = fields.map((own) => [...own].filter(([name]) => !names.has(name)));
  const hasOthers = others.some((own) => own.length > 0);
  return {
    columns: [
      ...Array.from(names, (name) => shownName(shortened(name || '""', IN_CELL.lengthMax))),
      ...(hasOthers ? [markup`<em>other fields</em>`] : []),
    ],
    cells: fields.map((own, at) =>
      [
        ...Array.from(names, (name) =>
          own.has(name) || !indexed.includes(name) ? own.get(name) : nestedAt(records[at], name),
        ),
        ...(hasOthers ? [others[at]?.length ? Object.fromEntries(others[at]) : undefined] : []),
      ].map(shownField),
    ),
  };
}

function nestedAt(record: unknown, path: string): unknown {
  const elements = elementsAt(record, path);
  return valueAt(record, path) ?? (elements.some((element) => element !== null) ? elements : elements[0]);
}
