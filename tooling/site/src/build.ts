import { execFileSync, execSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyPages } from "./pages.ts";
import { SOURCES, TOOL } from "./places.ts";

/** Builds the site. `base` is its path on a web server. @throws Error if VitePress fails, as it does for a link to no page. */
export function buildSite(base: string): void {
  installTool();
  rmSync(SOURCES, { recursive: true, force: true });
  mkdirSync(join(SOURCES, ".vitepress"), { recursive: true });
  try {
    copyPages();
    // A static import would be bundled into a file beside the pages, which cannot find the workspace's packages.
    const config = `const url = ${JSON.stringify(new URL("config.js", import.meta.url))};\nexport default (await import(url)).config;\n`;
    writeFileSync(join(SOURCES, ".vitepress", "config.js"), config);
    const program = join(TOOL, "node_modules", "vitepress", "bin", "vitepress.js");
    execFileSync(process.execPath, [program, "build", SOURCES, "--base", base], {
      cwd: TOOL,
      stdio: "inherit",
    });
  } finally {
    rmSync(SOURCES, { recursive: true });
  }
}

function installTool(): void {
  const wanted = readFileSync(join(TOOL, "package-lock.json"), "utf8");
  const installed = join(TOOL, "node_modules", ".installed-lock.json");
  if (existsSync(installed) && readFileSync(installed, "utf8") === wanted) return;
  execSync("npm ci --ignore-scripts --no-audit --no-fund", { cwd: TOOL, stdio: "inherit" });
  writeFileSync(installed, wanted);
}
