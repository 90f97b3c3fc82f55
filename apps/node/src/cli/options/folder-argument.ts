/* Lets commands take the folder of a database as its <url>. */
import { existsSync } from "node:fs";
import { DeviceError, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import type { Command } from "commander";

/** How the driver ends its message on a missing path. */
const NO_FILE = "there is no such file: check the path, or make it first";

const NAME_OF_VOLUME = /^\/dev\/(?!shm\/)|\.(?:hf|img)$/;

/** Makes a command and its subcommands replace a folder by the volume in it. */
export function acceptFolders(command: Command): void {
  for (const inner of command.commands) acceptFolders(inner);
  const place = command.registeredArguments.findIndex((argument) => argument.name() === "url");
  // A folder given to mkfs is a mistake: `open` makes its volume, and --force would destroy that volume.
  if (place < 0 || command.name() === "mkfs") return;
  command.hook("preAction", async (_, called) => {
    const url: unknown = command.processedArgs[place];
    if (called !== command || typeof url !== "string") return;
    // Loaded on demand, as the commands are.
    const { isGrowingFile, VOLUME_NAME, volumeInFolder } = await import("./folder-volume.ts");
    const path = volumeInFolder(url);
    if (path === undefined) {
      if (await isGrowingFile(url)) command.setOptionValue("isFolder", true);
      return;
    }
    if (!existsSync(path) && command.name() !== "restore")
      throw new DeviceError(
        "ERR_HOLDFAST_DEVICE_OPEN",
        `device ${url} cannot be opened: it is a folder that contains no ${VOLUME_NAME}: name the folder of a database, or a volume; ${creationHint(url)}`,
        { device: url, offsetBytes: 0n, lengthBytes: 0 },
      );
    command.processedArgs[place] = path;
    command.setOptionValue("isFolder", true);
  });
}

/** The error to print. The driver reports a missing file, but a name such as "./data" most likely meant a folder. */
export function withFolderHint(error: unknown): unknown {
  if (!(error instanceof DeviceError) || error.code !== "ERR_HOLDFAST_DEVICE_OPEN") return error;
  if (!error.message.endsWith(NO_FILE) || NAME_OF_VOLUME.test(error.facts.device)) return error;
  const message = `there is no database at ${error.facts.device}: check the path; ${creationHint(error.facts.device)}`;
  return new DeviceError(error.code, message, error.facts, { cause: error });
}

function creationHint(folder: string): string {
  return `to create a database there, run ${suggestedCommand(["holdfast", "init", pathOperand(folder)])}`;
}
