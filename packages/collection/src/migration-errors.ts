/* Names the record at which a migration has failed. The error stays the same object, because the program may look for it. */
import { HoldfastError, isError, visible } from "@holdfast/environment/internal";
import { recordOf } from "./errors.ts";
import type { Subject } from "./ports.ts";
import { warnOnce } from "./warnings.ts";

/** A program may throw one error again and again. */
const originals: WeakMap<Error, Readonly<Record<"message" | "stack", string>>> = new WeakMap();

export function nameRecord(
  subject: Subject,
  error: unknown,
  { name, key }: Readonly<Record<"name" | "key", string>>,
): void {
  if (error instanceof HoldfastError && Reflect.get(error.facts, "key") === key) return;
  const place = visible(`the migration "${name}" failed at ${recordOf({ collection: subject.name, key })}`);
  if (!isError(error) || Object.isFrozen(error))
    return warnOnce(subject, { code: "migration.failed", topic: place, text: place });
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
