/* The options of `holdfast lock`. */
import { parseCount, requirePosix, UsageError } from "@holdfast/text";
import { DEFAULT_LISTEN_ADDRESS } from "@holdfast/volume-node";
import { type Command, Option } from "commander";
import { ExitCode } from "../exit-codes.ts";
import { parseWait, SERVER_WAIT_MS, URL_TEXT } from "../options/common-options.ts";

interface LockFlags {
  readonly shared?: boolean;
  readonly try?: boolean;
  readonly wait?: string;
  readonly busyCode: string;
  readonly lease: string;
  readonly name?: string;
  readonly leaveChildren?: boolean;
  readonly ignoreHangup?: boolean;
  readonly listen: string;
  readonly json?: boolean;
}

const AFTER_HELP = `
Example:
  holdfast lock ./volume.hf backup -- rsync -a /srv/ /mnt/backup/

The lock is held until the command and its children have ended. They find the fencing token in HOLDFAST_LOCK_TOKEN, and are
stopped if the lock is lost. The exit code is the command's, or 4 if the lock was not granted, 5 if it was lost, 126 or 127 if
the command cannot be started.`;

/** Adds `lock` to the program. */
export function addLockCommand(program: Command, exit: (code: number) => void): void {
  program
    .command("lock")
    .description("run a command while holding a named lock")
    .usage("[options] <url> <name> -- <command...>")
    .argument("<url>", URL_TEXT)
    .argument("<name>", "name of the lock, 1 to 1024 bytes")
    .argument("<command...>", "program and arguments; no shell reads them")
    .option("--shared", "share the lock with other shared holders")
    .addOption(new Option("--try", "give up at once if the lock is taken").conflicts("wait"))
    .option(
      "--wait <seconds>",
      "give up after this time; default never, but 15 for the first answer of a server",
    )
    .option(
      "--busy-code <code>",
      "exit code after giving up; 0 also prints nothing",
      String(ExitCode.unavailable),
    )
    .option("--lease <seconds>", "how long others wait if this process stops responding", "5")
    .option("--leave-children", "free the lock when the command exits, even if its children still run")
    .option(
      "--ignore-hangup",
      "continue after SIGHUP, as under nohup; the command has no controlling terminal",
    )
    .option("--name <name>", "name of this process in lists; default host/process")
    .option("--listen <address>", "where to listen if this command has to serve", DEFAULT_LISTEN_ADDRESS)
    .option("--json", "print errors as JSON")
    .addHelpText("after", AFTER_HELP)
    .action(async (url: string, name: string, words: string[], flags: LockFlags) => {
      requirePosix(
        "holdfast lock",
        "only a process group ends a command with its children; in a program, use db.lock()",
      );
      // Otherwise an option of the command could be taken for one of ours.
      if (program.args.at(-words.length - 1) !== "--")
        throw new UsageError('write "--" between the name of the lock and the command');
      if (words[0] === "") throw new UsageError("the command is an empty string; is a variable not set?");
      const { wait, listen, json = false } = flags;
      const waitMs = wait === undefined ? undefined : parseWait(wait);
      // Node.js resets ignored signals when it starts, so nohup has no effect on this process.
      if (flags.ignoreHangup === true) process.on("SIGHUP", () => {});
      const { runLock } = await import("./lock.ts");
      const code = await runLock(
        {
          url,
          name,
          words,
          mode: flags.shared === true ? "shared" : "exclusive",
          timeoutMs: flags.try === true ? 0 : waitMs,
          busyCode: parseCount("--busy-code", flags.busyCode, { least: 0, most: 255 }),
          leaseMs: 1000 * parseCount("--lease", flags.lease, { least: 1, most: 600 }),
          member: flags.name,
          leavesChildren: flags.leaveChildren === true,
          ignoresHangup: flags.ignoreHangup === true,
        },
        // Without `--wait`, the command waits for a server as long as other commands do.
        { waitMs: waitMs ?? SERVER_WAIT_MS, listen, isJson: json },
      );
      exit(code);
    });
}
