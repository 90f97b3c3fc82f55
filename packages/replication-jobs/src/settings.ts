/* Files in YAML, for commands that load no replication. */
export { type ClientFields, clientsIn } from "./client-list.ts";
export { readSettingsText, SettingsFile } from "./settings-file.ts";
