/*
 * The `postpack` script of the root. It rewrites the pages in the tarball that `npm pack` or `pnpm pack` has just written; see
 * `root-pages.ts`. The checksum that npm prints is that of the tarball before this change.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { filesIn } from "../page-links.ts";
import { readManifest, ROOT, tarballOf } from "../workspace.ts";
import { rewritePages } from "./root-pages.ts";

const { INIT_CWD = ROOT, npm_config_pack_destination: destination = ".", npm_config_dry_run } = process.env;
const name = basename(tarballOf(readManifest(".")));
const tarball = resolve(INIT_CWD, destination, name);

if (npm_config_dry_run !== "true") {
  if (existsSync(tarball)) mend();
  else console.error(`${tarball} was not found, so the packed pages stay those of a clone`);
}

function mend(): void {
  // Beside the tarball, so that one rename replaces it.
  const scratch = mkdtempSync(join(dirname(tarball), ".mending-"));
  // The tar of macOS would add a file with the attributes of each file.
  const options = { cwd: scratch, env: { ...process.env, COPYFILE_DISABLE: "1" } };
  try {
    execFileSync("tar", ["-xzf", `../${name}`], options);
    const files = filesIn(join(scratch, "package"));
    rewritePages(join(scratch, "package"), files);
    const input = files.map((file) => `package/${file}\n`).join("");
    execFileSync("tar", ["-czf", name, "-T", "-"], { ...options, input });
    renameSync(join(scratch, name), tarball);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
