/* Runs the requests that a transaction has enclosed (D51). The server and a member that commits by itself share this code. */
import { utf8 } from "@holdfast/environment/internal";
import {
  DatasetKeys,
  datasetOf,
  type EnclosedProcedure,
  type NamedItem,
  type Operation,
} from "@holdfast/item-store/internal";
import { ProcedureRun, type RunSources } from "./procedure-run.ts";

/** What enclosed requests add to their transaction. */
export interface EnclosedItems {
  readonly reads: readonly NamedItem[];
  readonly writes: readonly NamedItem[];
}

/** Runs the procedure once for each dataset. Undefined if it has rejected a request. */
export async function runEnclosed(
  procedure: EnclosedProcedure,
  enclosed: readonly Operation[],
  sources: RunSources,
): Promise<EnclosedItems | undefined> {
  const reads: NamedItem[] = [];
  const writes: NamedItem[] = [];
  for (const [dataset, requests] of Map.groupBy(enclosed, ({ key }) => datasetOf(key))) {
    const run = new ProcedureRun(sources, new DatasetKeys(dataset));
    const texts = requests.map(({ value }) => (value === undefined ? "" : utf8.decode(value)));
    if (!(await procedure(run, texts))) return undefined;
    const isRelaxed = requests.every((request) => request.isRelaxed === true) || undefined;
    for (const read of run.reads.values()) reads.push(read);
    for (const { name, key, value } of run.writes.values()) writes.push({ name, key, value, isRelaxed });
  }
  return { reads, writes };
}
