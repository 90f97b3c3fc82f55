/* The files in YAML. They have an entry of their own, because the parser takes long to load. */
export { readJobFile } from "./jobs/job-file.ts";
export { type FieldPair, readSettingsText, SettingsFile } from "./settings-file.ts";
export { readClientsFile } from "./sides/clients-file.ts";
