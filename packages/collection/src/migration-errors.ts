/*
 * Adds the name of the failed migration, and the record's key, to an error. The error is changed in place, because the
 * program may compare it by identity.
 */
import { HoldfastError, isError, visible } from "@holdfast/environment/internal";
import { recordOf } from "./errors.ts";
import type { Subject } from "./ports.ts";
import { warnOnce } from "./warnings.ts";

/**
 * The original message and stack of each error to which the failing migration and record were added. A program may
 * throw the same error object again, and the additions must not pile up.
 */
const originals: WeakMap<Error, Readonly<Record<"message" | "stack", string>>> = new WeakMap();

export function nameRecord(
  subject: Subject,
  error: unknown,
  { name, key }: { readonly name: string; readonly key?: string },
): void {
  const named = error instanceof HoldfastError ? Reflect.get(error.facts, "key") : undefined;
  // An error that concerns no particular record, such as a transaction conflict, is not attributed to the migration,
  // and stays as it is.
  if ((key ?? named) === undefined) return;
  const record =
    key === undefined || key === named ? "that record" : recordOf({ collection: subject.name, key });
  const place = visible(`the migration "${name}" failed at ${record}`);
  if (!isError(error) || Object.isFrozen(error)) return warnOnce("migration.failed", place);
  const original = originals.get(error) ?? { message: error.message, stack: String(error.stack) };
  originals.set(error, original);
  const message = `${original.message} (${place})`;
  const stack =
    original.message === ""
      ? `${place}\n${original.stack}`
      : original.stack.replace(original.message, () => message);
  for (const [field, value] of Object.entries({ message, stack }))
    Reflect.defineProperty(error, field, { value, writable: true, configurable: true });
}
