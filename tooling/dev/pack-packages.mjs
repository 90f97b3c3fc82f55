// Packs the published packages into `tarballs`. pnpm has no filter that leaves out the private ones.
import { execSync } from "node:child_process";
import { readManifest, ROOT, workspacePackages } from "./dist/workspace.js";

const filters = [...workspacePackages()]
  .filter(([, folder]) => readManifest(folder).private !== true)
  .map(([name]) => `--filter ${name}`);
execSync(`pnpm --recursive ${filters.join(" ")} pack --pack-destination tarballs`, {
  cwd: ROOT,
  stdio: "inherit",
});
