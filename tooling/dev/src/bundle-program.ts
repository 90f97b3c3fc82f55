/* For tests that run their own code where neither TypeScript nor this workspace is at hand. */
import { build } from "rolldown";

/** Writes a module with all that it imports into one file. */
export async function bundleProgram(input: string, file: string): Promise<void> {
  await build({ input, platform: "node", output: { file, format: "module" } });
}
