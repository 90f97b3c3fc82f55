/* The options of `holdfast browse`. */
import type { Command } from "commander";
import { URL_TEXT } from "../options/common-options.ts";
import type { BrowseFlags } from "./browse.ts";

const AFTER_HELP = `
Example:
  holdfast browse ./data

The page only reads. Its address contains a secret: anyone on this machine who has it can read all data.`;

/** Adds `browse` to the program. */
export function addBrowseCommand(program: Command): void {
  program
    .command("browse")
    .description("show datasets, collections and objects in a web browser")
    .argument("<url>", URL_TEXT)
    .option("--http <address>", "PORT, 127.0.0.1:PORT or [::1]:PORT; 0 takes a free port", "0")
    .option("--wait <seconds>", "time limit for reading one page", "15")
    .option("--json", "print JSON")
    .addHelpText("after", AFTER_HELP)
    .action(async (url: string, flags: BrowseFlags) => (await import("./browse.ts")).runBrowse(url, flags));
}
