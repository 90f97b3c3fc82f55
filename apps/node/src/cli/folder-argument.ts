/* Lets commands take the folder of a database as its <url>. */
import { existsSync } from "node:fs";
import { DeviceError } from "@holdfast/environment";
import type { Command } from "commander";

/** Has a command, and those under it, replace a folder by the volume in it. */
export function acceptFolders(command: Command): void {
  for (const inner of command.commands) acceptFolders(inner);
  const place = command.registeredArguments.findIndex((argument) => argument.name() === "url");
  // A folder after mkfs is a slip: its volume is made by `open`, and --force would destroy it.
  if (place < 0 || command.name() === "mkfs") return;
  command.hook("preAction", async (_, called) => {
    const url: unknown = command.processedArgs[place];
    if (called !== command || typeof url !== "string") return;
    // Loaded on demand, as the commands are.
    const { VOLUME_NAME, volumeInFolder } = await import("../volume-in-folder.ts");
    const path = volumeInFolder(url);
    if (path === undefined) return;
    if (!existsSync(path) && command.name() !== "restore")
      throw new DeviceError(
        "ERR_HOLDFAST_DEVICE_OPEN",
        `device ${url} cannot be opened: it is a folder in which no ${VOLUME_NAME} is found: name the folder of a database, or a volume`,
        { device: url, offsetBytes: 0n, lengthBytes: 0 },
      );
    command.processedArgs[place] = path;
    command.setOptionValue("isFolder", true);
  });
}
