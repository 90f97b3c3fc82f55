/* The field `clients`, as the files of `holdfast run` and of `holdfast replicate serve` have it. Each command has its own fields for rights. */
import type { FieldPair, Fields, SettingsFile } from "./settings-file.ts";

/** One client, as the file has it. */
export interface ClientFields {
  readonly name: string;
  /** Its place, for errors. */
  readonly pair: FieldPair;
  readonly fields: Fields;
}

/** Yields the clients in their order. Each may have `key-file` and the `known` fields. @throws UsageError with the line of an error. */
export function* clientsIn(
  file: SettingsFile,
  list: FieldPair,
  known: readonly string[],
): Generator<ClientFields> {
  for (const [name, pair] of file.fieldsOf(list.value, "clients", undefined)) {
    const fields = file.fieldsOf(pair.value ?? pair.key, `the client "${name}"`, ["key-file", ...known]);
    yield { name, pair, fields };
  }
}
