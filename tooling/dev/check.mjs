// `npm run check`: the tasks of turbo.json that a change affects. Arguments go to `turbo run`.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

const TASKS = ["format", "lint", "lint:root", "test:short"];

const turbo = fileURLToPath(new URL("node_modules/turbo/bin/turbo", import.meta.url));
const words = [turbo, "run", ...TASKS, "--affected", ...process.argv.slice(2)];
// Turbo hashes CHECKED_NODE, so a pass on one Node.js does not count for another.
const env = { GOGC: "400", ...process.env, TURBO_TELEMETRY_DISABLED: "1", CHECKED_NODE: process.version };

const { status, error } = spawnSync(process.execPath, words, { env, stdio: "inherit" });
if (error !== undefined) throw error;
process.exit(status ?? 1);
