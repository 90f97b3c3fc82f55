/* The options of `holdfast doctor`. The implementation is loaded on demand. */
import { parseCount } from "@holdfast/text";
import type { Command } from "commander";
import { fenceOption, URL_TEXT } from "../options/common-options.ts";

interface DoctorFlags {
  readonly hosts: string;
  readonly wait: string;
  readonly listen?: string;
  readonly fence?: string;
  readonly json?: boolean;
}

/** Half of the blocks that doctors may write, so that each soon finds one of its own. */
const HOSTS = { least: 1, most: 16 };

/** A doctor remembers the time of each of its writes, ten a second. */
const WAIT_SECONDS = { least: 1, most: 3600 };

/** Adds the command to the program. */
export function addDoctorCommand(program: Command, exit: (code: number) => void): void {
  program
    .command("doctor")
    .description("test whether several hosts can share a disk; run it on each at about the same time")
    .argument("<url>", URL_TEXT)
    .option("--hosts <count>", "hosts that run this command, with this one", "2")
    .option("--wait <seconds>", "time limit for the other hosts to begin", "60")
    .option("--listen <address>", 'the address that members will have, such as "auto"; default no port')
    .addOption(fenceOption())
    .option("--json", "print JSON")
    .action(async (url: string, flags: DoctorFlags) => {
      const command = {
        url,
        hostsCount: parseCount("--hosts", flags.hosts, HOSTS),
        waitMs: 1000 * parseCount("--wait", flags.wait, WAIT_SECONDS),
        listen: flags.listen,
        fence: flags.fence,
        isJson: flags.json ?? false,
      };
      exit(await (await import("./doctor.ts")).runDoctor(command));
    });
}
