// The scripts `lint` and `test:short` of each package: its share of `npm test`, run from the root with the same settings. `tsc -b` must have run.
import { spawnSync } from "node:child_process";
import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));
const folder = relative(root, process.cwd()).replaceAll(sep, "/");

const COMMANDS = {
  lint: `oxlint --deny-warnings ${folder}`,
  "test:short": `vitest run --root . --config tooling/vitest/workspace.config.ts --tags-filter=!long ${folder}/test/`,
};

const { status, error } = spawnSync(COMMANDS[process.argv[2]], { cwd: root, stdio: "inherit", shell: true });
if (error !== undefined) throw error;
process.exit(status ?? 1);
