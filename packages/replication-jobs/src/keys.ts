/* Files of keys, for commands that load no replication. */
export { readKeyFile } from "./sides/key-file.ts";
