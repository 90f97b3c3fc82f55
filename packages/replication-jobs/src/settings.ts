/* Files in YAML, for commands that load no replication. */
export { type FieldPair, readSettingsText, SettingsFile } from "./settings-file.ts";
