// Makes node_modules match pnpm-lock.yaml. Most scripts of the root's package.json begin with it.
//
// A fresh machine has Node.js and npm but no pnpm, so this asks npx for the exact pnpm that
// package.json names. Only Node.js built-ins: it runs before anything is installed.
import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";

const root = new URL("../../", import.meta.url);
const { packageManager, engines } = JSON.parse(read("package.json"));

if (process.versions.node.localeCompare(engines.node.replace(">=", ""), "en", { numeric: true }) < 0) {
  console.error(`Node.js ${engines.node} is needed; this is ${process.versions.node}.`);
  process.exit(1);
}

// What npm left there confuses pnpm.
if (read("node_modules/.package-lock.json") !== undefined)
  rmSync(new URL("node_modules", root), { recursive: true });

// pnpm keeps a copy of the lockfile it installed from: equal copies mean nothing to do.
if (readLockfile("node_modules/.pnpm/lock.yaml") !== readLockfile("pnpm-lock.yaml")) {
  // The only script would be the root's own one, which builds the package for people who install it.
  const install = `npx --yes ${packageManager} install --frozen-lockfile --ignore-scripts`;
  // On Windows npx is a batch file, which only a shell starts.
  const { status } = spawnSync(install, { cwd: root, stdio: "inherit", shell: true });
  process.exit(status ?? 1);
}

// pnpm's copy lacks the lines `publishDirectory`. A release changes ranges within the workspace, which changes no link.
function readLockfile(path) {
  return read(path)?.replaceAll(/^ +(?:publishDirectory: |specifier: workspace:).*\n/gm, "");
}

function read(path) {
  try {
    return readFileSync(new URL(path, root), "utf8");
  } catch {
    return undefined;
  }
}
