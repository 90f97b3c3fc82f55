/* Finds a field of a record, as it is written. */
import { UsageError } from "@holdfast/text";
import { fieldsOf, type JsonField } from "./json-text.ts";
import type { SourceRecord } from "./source-record.ts";

/** The fields of a record. Of a table's row, only those that the import has asked for. */
export function fieldsIn({ fields, text }: SourceRecord): readonly JsonField[] {
  return fields ?? fieldsOf(text);
}

/** @throws {@link UsageError} if several fields have the name. */
export function textOfField(fields: readonly JsonField[], name: string, where: string): string | undefined {
  const found = fields.filter((field) => field.name === name);
  if (found.length > 1)
    throw new UsageError(`${where} has the field "${name}" more than once: keep only one`);
  return found[0]?.text;
}

/** The field of this name, or else the one to which its dots lead. @throws {@link UsageError} */
export function textAt(
  record: SourceRecord,
  path: string,
  fields: readonly JsonField[] = fieldsIn(record),
): string | undefined {
  let text = textOfField(fields, path, record.where);
  for (let dot = path.indexOf("."); text === undefined && dot >= 0; dot = path.indexOf(".", dot + 1)) {
    const outer = textOfField(fields, path.slice(0, dot), record.where);
    if (outer !== undefined) text = textAt(record, path.slice(dot + 1), fieldsOf(outer));
  }
  return text;
}
