/* Makes the code of the installed package from the compiled workspace. */
import { join } from "node:path";
import { bundleCommand, type CommandBundle } from "./command/bundle.ts";
import { bundleModule } from "./module/bundle.ts";

/** Writes the module and the command into a package's `dist`, and gives the path of the command. */
export async function writePackageCode(
  dist: string,
  programs: CommandBundle["programs"] = {},
): Promise<string> {
  await bundleModule(dist);
  // The command starts the module's threads.
  return await bundleCommand({ target: join(dist, "command"), programs, modulePath: "../module/index.js" });
}
