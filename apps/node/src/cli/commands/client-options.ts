/* The options of `holdfast client`. */
import type { Command } from "commander";
import { gather } from "../options/common-options.ts";
import type { AddFlags, ClientFlags } from "./client.ts";

const FILE_TEXT = 'the file of clients that "holdfast run --clients" reads';

const AFTER_HELP = `
Example:
  holdfast client add clients.yaml shop --write main --read 'store:*'
  holdfast run ./volume.hf --clients clients.yaml &
  HOLDFAST_KEY_FILE=shop.key holdfast --connect tls://127.0.0.1:7720 put ada 1815

A right is DATASET, store:NAME or lock:NAME. A "*" at its end matches any suffix.`;

const commands = (): Promise<typeof import("./client.ts")> => import("./client.ts");

/** Adds `client` to the program. */
export function addClientCommands(program: Command): void {
  const client = program
    .command("client")
    .description("make and revoke the keys of clients without the disk")
    .addHelpText("after", AFTER_HELP);
  client
    .command("add")
    .description("make a key, NAME.key beside the file, and give it rights")
    .argument("<path>", `${FILE_TEXT}; it is made if it is missing`)
    .argument("<name>", "1 to 64 letters, digits, dots, dashes and underscores")
    .option("--read <right>", "data that the client may read; may be repeated", gather, [])
    .option(
      "--write <right>",
      "data that the client may read and change, or a lock that it may take; may be repeated",
      gather,
      [],
    )
    .option(
      "--manage <right>",
      "data that the client may also rename, destroy or roll back; may be repeated",
      gather,
      [],
    )
    .option("--connections <count>", "clients with this key at one member; default 1024")
    .action(async (path: string, name: string, flags: AddFlags) =>
      (await commands()).runClientAdd({ path, name }, flags),
    );
  client
    .command("revoke")
    .description("remove a key; members that read the file disconnect its clients")
    .argument("<path>", FILE_TEXT)
    .argument("<name>", "name of the client")
    .action(async (path: string, name: string, flags: ClientFlags) =>
      (await commands()).runClientRevoke({ path, name }, flags),
    );
  client
    .command("list")
    .description("check the file and its keys, and show the rights")
    .argument("<path>", FILE_TEXT)
    .action(async (path: string, flags: ClientFlags) => (await commands()).runClientList(path, flags));
  for (const command of client.commands) command.option("--json", "print JSON");
}
