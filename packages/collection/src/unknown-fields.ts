/* Most schemas drop the fields that they do not know. In a deploy, these are the fields of the newer program. */
import { kindOf } from "@holdfast/item-store/internal";

/** A record before a function of the program, after it, and after the schema. */
export type Stages = Readonly<Record<"stored" | "returned" | "checked", unknown>>;

/** For an update: the checked record, with the stored fields that the function has kept and the schema has dropped. */
export function withUnknownFields(stages: Stages): unknown {
  const { stored, returned, checked } = stages;
  if (!hasFields(stored) || !hasFields(returned) || !hasFields(checked) || returned === checked)
    return checked;
  const known = Object.keys(checked).map((name) => [name, withUnknownFields(within(stages, name))]);
  const unknown = Object.entries(stored).filter(
    ([name]) => fieldOf(returned, name) !== undefined && !Object.hasOwn(checked, name),
  );
  return Object.fromEntries([...known, ...unknown]);
}

/** For a migration, which runs only once: the checked record. @throws TypeError if it lacks a field that the function has added. */
export function withAddedFields(stages: Stages, path: string = ""): unknown {
  const { returned, checked } = stages;
  if (!hasFields(returned) || !hasFields(checked) || returned === checked) return checked;
  for (const name of Object.keys(returned)) {
    const field = within(stages, name);
    if (field.returned !== undefined && field.stored === undefined && field.checked === undefined)
      throw new TypeError(
        `the migration adds the field ${JSON.stringify(path + name)}, which the schema drops: add it to the schema, or migrate without one`,
      );
    withAddedFields(field, `${path}${name}.`);
  }
  return checked;
}

/** True for an object that is no array, date, map or the like. */
export function hasFields(value: unknown): value is object {
  return typeof value === "object" && value !== null && kindOf(value) === "Object";
}

function within({ stored, returned, checked }: Stages, name: string): Stages {
  return {
    stored: fieldOf(stored, name),
    returned: fieldOf(returned, name),
    checked: fieldOf(checked, name),
  };
}

function fieldOf(record: unknown, name: string): unknown {
  return hasFields(record) && Object.hasOwn(record, name) ? Reflect.get(record, name) : undefined;
}
