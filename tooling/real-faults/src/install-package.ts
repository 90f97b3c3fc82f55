/* The package as users get it: bundled, beside its dependencies. */
import { copyFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Writes the package into a directory, and resolves with the path of its command. */
export async function installPackage(directory: string): Promise<string> {
  await copyFile(join(ROOT, "package.json"), join(directory, "package.json"));
  const { installLibraries, writePackageCode } = await import("@holdfast/dev");
  installLibraries(directory);
  return await writePackageCode(join(directory, "dist"));
}

/** The file that Node.js loads for `holdfast`, in the package of this command. */
export function moduleBeside(command: string): string {
  return createRequire(command).resolve("holdfast");
}
