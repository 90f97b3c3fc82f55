/* An update or a migration of one record: it calls the program's function, and runs the schema on the versions that the merge needs. */
import { checkAwaited } from "@holdfast/item-store/internal";
import type { SchemaIssue } from "../types.ts";
import { isSettled, settle } from "../warnings.ts";
import { partAt, pathOf, sortComplaints } from "./complaints.ts";
import { tell } from "./doubts.ts";
import { merge, type Merging } from "./merge.ts";
import { originsIn } from "./moves.ts";
import { ACCEPT_BOTH, type Packed, type Packer } from "./packer.ts";
import { containerOf, fieldOf, type Part, Parts, valueOf, watchedValueOf } from "./parts.ts";

export interface Rewrite {
  readonly key: string;
  /** The stored record. */
  readonly bytes: Uint8Array;
  readonly change: (copy: never) => unknown;
  readonly isMigration: boolean;
}

const OWN_RESULT = `the stored record has that value too. If the schema does not accept its own result, ${ACCEPT_BOTH}. If a newer release has stored it, let the schema allow it, and otherwise migrate the record`;

/** Calls the program's function with a copy of a record, which it may change. */
export async function returnedBy(change: Rewrite["change"], copy: unknown): Promise<unknown> {
  // The program declares the type of its records.
  const returned: unknown = await change(copy as never);
  if (returned === undefined)
    throw new TypeError("the function has returned undefined: it must return the new record");
  checkAwaited("the record", returned);
  return returned;
}

/** @throws {@link InvalidRecordError} */
export async function rewrite(packer: Packer, task: Rewrite): Promise<Packed> {
  const { key, change, isMigration } = task;
  const copy = packer.copyOf(task);
  if (!packer.hasSchema) return packer.encode(await returnedBy(change, copy));
  const parts = new Parts();
  const stored = parts.of(copy);
  const returned = parts.of(await returnedBy(change, copy));
  const begunMs = Date.now();
  const verdict = await packer.judge(returned.value);
  if (verdict.issues !== undefined) return await refused(packer, task, { stored, returned, ...verdict });
  const after = parts.of(verdict.packed.value);
  if (after.id === returned.id) return verdict.packed;
  const { packed } = stored.id === returned.id ? verdict : await packer.probe(packer.copyOf(task));
  const before = packed && parts.of(packed.value);
  const { again, ...repetition } = await runAgain(packer, parts, { returned, after });
  const [hasChanged, kept] = [stored.id !== returned.id, new Map<string, Part>()];
  let storedIds: Set<number> | undefined;
  let origins: ReturnType<typeof originsIn> | undefined;
  const merging: Merging = {
    ...repetition,
    isMigration,
    hasChanged,
    takesDefaults: !isMigration || !dropsField(returned, after),
    elapsedMs: Date.now() - begunMs,
    isStored: ({ id }) => (storedIds ??= idsIn(stored, new Set())).has(id),
    originOf: ({ id }) => (origins ??= originsIn({ stored, returned, before })).get(id),
    onKept: (part, path) => void kept.set(path, part),
    onDoubt: (doubt, path) => tell(packer.subject, key, { doubt, path }),
  };
  const merged = packer.encode(merge({ stored, returned, before, after, again }, merging));
  if (hasChanged) await warnOfStamps(packer, key, { after, kept });
  return merged;
}

/** A kept field that the schema can make without input may be meant to change with each write, as a revision is. Each is tried once. */
async function warnOfStamps(
  packer: Packer,
  key: string,
  { after, kept }: { readonly after: Part; readonly kept: ReadonlyMap<string, Part> },
): Promise<void> {
  for (const [path, part] of kept) {
    if (isSettled(packer.subject, `stamp ${path}`) || fieldOf(after, path) !== part) continue;
    settle(packer.subject, `stamp ${path}`);
    const { [path]: _own, ...others } = Object(valueOf(after));
    const { packed } = await packer.probe(others);
    if (Reflect.get(Object(packed?.value), path) !== undefined)
      tell(packer.subject, key, { doubt: "stale", path });
  }
}

/** A migration may leave the complaints that the stored record had, for a later one to settle. An update needs a result. */
async function refused(
  packer: Packer,
  task: Rewrite,
  {
    stored,
    returned,
    issues,
  }: Readonly<Record<"stored" | "returned", Part>> & { readonly issues: readonly SchemaIssue[] },
): Promise<Packed> {
  const { key, isMigration } = task;
  const before = await packer.probe(packer.copyOf(task));
  if (before.issues === undefined) throw packer.refusalOf(key, issues);
  const { old, changed, fresh } = sortComplaints(
    { part: stored, issues: before.issues },
    { part: returned, issues },
  );
  if (!isMigration) throw packer.refusalOf(key, issues, old[0] === issues[0] ? OWN_RESULT : undefined);
  if (fresh.length > 0) throw packer.refusalOf(key, [...fresh, ...changed, ...old]);
  for (const path of changed.map(pathOf))
    if (path !== "") tell(packer.subject, key, { doubt: "invalid", path });
  return packer.encode(valueOf(returned));
}

/** Runs the schema on its own result. If it refuses some values, they are replaced by their input, so that the others can be judged. */
async function runAgain(
  packer: Packer,
  parts: Parts,
  { returned, after }: Readonly<Record<"returned" | "after", Part>>,
): Promise<Pick<Merging, "isRefusedAgain" | "isInput"> & { readonly again: Part | undefined }> {
  const read = new Set([after]);
  const first = await packer.probe(watchedValueOf(after, read));
  if (first.issues === undefined)
    return {
      again: parts.of(first.packed.value),
      isRefusedAgain: () => false,
      isInput: (part) => read.has(part),
    };
  const replaced = new Set(first.issues.flatMap((issue) => partAt(after, issue) ?? []));
  const { packed } = await packer.probe(withInputs(after, returned, replaced));
  const within = new Set<number>();
  for (const part of replaced) idsIn(part, within);
  return {
    again: packed && parts.of(packed.value),
    isRefusedAgain: ({ id }) => packed === undefined || within.has(id),
    isInput: () => true,
  };
}

/** A result with the input for some of its places, and with the fields that only the input has. */
function withInputs(after: Part, input: Part | undefined, replaced: ReadonlySet<Part>): unknown {
  if (replaced.has(after)) return input && valueOf(input);
  if (after.parts === undefined || input?.kind !== after.kind) return valueOf(after);
  const all = after.kind === "Object" ? new Map([...(input.parts ?? []), ...after.parts]) : after.parts;
  return containerOf(
    after.kind,
    Array.from(all, ([name, part]) => [name, withInputs(part, fieldOf(input, name), replaced)]),
  );
}

/** True if the input has a field that the result lacks. Elements are compared only if all of them are left. */
function dropsField(input: Part, result: Part | undefined): boolean {
  if (result === undefined) return input.value !== undefined;
  if (input.kind !== result.kind || (input.kind !== "Object" && input.parts?.size !== result.parts?.size))
    return false;
  return [...(input.parts ?? [])].some(([name, part]) => dropsField(part, fieldOf(result, name)));
}

function idsIn(part: Part, ids: Set<number>): Set<number> {
  ids.add(part.id);
  for (const child of part.parts?.values() ?? []) idsIn(child, ids);
  return ids;
}
