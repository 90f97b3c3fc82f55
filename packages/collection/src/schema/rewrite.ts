/* An update or a migration of one record: it calls the program's function, and runs the schema on the versions that the merge needs. */
import { checkAwaited } from "@holdfast/item-store/internal";
import { recordOf } from "../errors.ts";
import type { SchemaIssue } from "../types.ts";
import { warnOnce } from "../warnings.ts";
import { partAt, pathOf, sortComplaints } from "./complaints.ts";
import { type Doubt, merge, type Merging } from "./merge.ts";
import { ACCEPT_BOTH, type Packed, type Packer } from "./packer.ts";
import { containerOf, fieldOf, type Part, Parts, valueOf } from "./parts.ts";

export interface Rewrite {
  readonly key: string;
  /** The stored record. */
  readonly bytes: Uint8Array;
  readonly change: (copy: never) => unknown;
  readonly isMigration: boolean;
}

const OWN_RESULT = `the stored record has that value too. If the schema does not accept its own result, ${ACCEPT_BOTH}; otherwise migrate the record`;

const TRANSFORM_FIRST = "convert the value before the write, and let the schema only check it";

const DOUBTS: Readonly<Record<Doubt | "invalid", (field: string) => string>> = {
  rescaled: (field) =>
    `the function has changed ${field}, and the schema has converted it like new input. If it was converted already, ${TRANSFORM_FIRST}`,
  stale: (field) =>
    `${field} keeps its stored value, because the schema derives it from a value that each run converts again: ${TRANSFORM_FIRST}`,
  emptied: (field) =>
    `${field} keeps its stored value, which the schema would empty or invert although nothing has changed it: let the schema accept its own result, or set the field in the function`,
  unchecked: (field) =>
    `${field} keeps its stored value, because the function has changed it and the schema does not know it: add it to the schema`,
  unknown: (field) =>
    `a migration adds the field ${field}, which the schema drops at each put: add it to the schema, unless a later migration removes it`,
  invalid: (field) =>
    `a migration stores a value for ${field} that the schema refuses: correct it in a further migration, unless one follows`,
  untraced: (field) =>
    `the schema removes some elements of ${field} and converts the others at each run, so the stored ones cannot be told from new input: remove them in the function`,
};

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
  const { again, isRefusedAgain } = await runAgain(packer, parts, { returned, after, ...verdict });
  let storedIds: Set<number> | undefined;
  const merging: Merging = {
    isMigration,
    takesDefaults: !isMigration || !dropsField(returned, after),
    isRefusedAgain,
    isStored: ({ id }) => (storedIds ??= idsIn(stored, new Set())).has(id),
    elapsedMs: Date.now() - begunMs,
    onDoubt: (doubt, path) => tell(packer, key, { doubt, path }),
  };
  return packer.encode(merge({ stored, returned, before, after, again }, merging));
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
  for (const path of changed.map(pathOf)) if (path !== "") tell(packer, key, { doubt: "invalid", path });
  return packer.encode(valueOf(returned));
}

/** Runs the schema on its own result. If it refuses some values, they are replaced by their input, so that the others can be judged. */
async function runAgain(
  packer: Packer,
  parts: Parts,
  { returned, after, packed }: Readonly<Record<"returned" | "after", Part>> & { readonly packed: Packed },
): Promise<Pick<Merging, "isRefusedAgain"> & { readonly again: Part | undefined }> {
  const first = await packer.probe(packer.copyOf(packed));
  if (first.issues === undefined) return { again: parts.of(first.packed.value), isRefusedAgain: () => false };
  const replaced = new Set(first.issues.flatMap((issue) => partAt(after, issue) ?? []));
  const second = await packer.probe(withInputs(after, returned, replaced));
  if (second.issues !== undefined) return { again: undefined, isRefusedAgain: () => true };
  const within = new Set<number>();
  for (const part of replaced) idsIn(part, within);
  return { again: parts.of(second.packed.value), isRefusedAgain: ({ id }) => within.has(id) };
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

/** @throws TypeError if no value is known to be right. */
function tell(
  { subject }: Packer,
  key: string,
  { doubt, path }: { readonly doubt: keyof typeof DOUBTS; readonly path: string },
): void {
  const text = `in ${recordOf({ collection: subject.name, key })}, ${DOUBTS[doubt](JSON.stringify(path))}`;
  if (doubt === "untraced") throw new TypeError(text);
  // The names within a field may be data, such as the articles of a cart.
  warnOnce(subject, { code: "mistake.schema", topic: `${doubt} ${path.split(".", 1).join()}`, text });
}
