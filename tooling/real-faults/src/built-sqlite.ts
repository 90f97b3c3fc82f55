/* SQLite through better-sqlite3. Its native part is compiled at the first use, since only measurements need it. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

/** The path of the module, ready to load. It needs a C++ compiler, make and Python. */
export function builtSqlite(): string {
  const require = createRequire(import.meta.url);
  const folder = dirname(require.resolve("better-sqlite3/package.json"));
  if (!existsSync(join(folder, "build/Release/better_sqlite3.node"))) {
    process.stderr.write("compiling better-sqlite3, which takes some minutes\n");
    const prefix = dirname(dirname(process.execPath));
    const headers = existsSync(join(prefix, "include/node/node.h")) ? { npm_config_nodedir: prefix } : {};
    execFileSync("npm", ["run", "build-release"], { cwd: folder, env: { ...process.env, ...headers } });
  }
  return require.resolve("better-sqlite3");
}
