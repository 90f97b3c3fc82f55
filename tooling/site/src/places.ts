import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The repository. */
export const ROOT: string = fileURLToPath(new URL("../../../", import.meta.url));

/** Where VitePress is installed. */
export const TOOL: string = join(ROOT, "tooling", "site", "vitepress");

/** The copies that VitePress reads. They lie below {@link TOOL}, because each page becomes a module that imports Vue. */
export const SOURCES: string = join(TOOL, "pages");

/** The finished site. */
export const SITE: string = join(ROOT, "site");
