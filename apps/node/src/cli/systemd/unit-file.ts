/* The unit that `holdfast unit` prints. docs/internals/command.md gives the reason for each setting. */
import { stat } from "node:fs/promises";
import { isAbsolute, resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { hasSecrets, suggestedCommand } from "@holdfast/environment/internal";
import { FileError, requirePosix, UsageError } from "@holdfast/text";
import { userId } from "@holdfast/volume-node";
import { Command } from "commander";
import { addRunCommand, commandOf } from "../commands/run-options.ts";
import { timingOf } from "../commands/run-times.ts";
import { ExitCode } from "../exit-codes.ts";
import { refuseMistakes } from "../options/mistakes.ts";

/** The member that a unit runs. */
export interface UnitSettings {
  readonly url: string;
  /** Options of `holdfast run`. */
  readonly words: readonly string[];
  readonly user: string | undefined;
}

/** The text of the unit, for this Node.js and this installation. */
export async function unitFile({ url, words, user }: UnitSettings): Promise<string> {
  requirePosix("holdfast unit", "its unit is for systemd");
  const given = devicePath(url);
  const path = given === undefined ? undefined : resolve(given);
  const run = ["run", path ?? url, ...words];
  const start = [process.execPath, process.argv[1] ?? "", ...run];
  if (start.some((word) => /\p{Cc}/u.test(word)))
    throw new UsageError("a unit cannot have control characters");
  if (run.some((word) => hasSecrets(word)))
    throw new UsageError("a unit cannot have a password or a key, because every user can read it");
  if (user !== undefined && !/^\w[\w.@-]*$/.test(user))
    throw new UsageError(`"${user}" is not a valid user name`);
  checkCall(run);
  return `[Unit]
Description=Holdfast member
Documentation=man:holdfast-run(1)
Wants=network-online.target
After=network-online.target
${path === undefined ? "" : `RequiresMountsFor=${quoted(path)}\n`}StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
ExecStart=${start.map((word) => quoted(word).split("$").join("$$")).join(" ")}
User=${user ?? (await ownerOf(path))}
WatchdogSec=60
WatchdogSignal=SIGKILL
Restart=on-failure
RestartSec=2
RestartPreventExitStatus=${ExitCode.usage}
TimeoutStartSec=300
TimeoutStopSec=45
KillMode=mixed

[Install]
WantedBy=multi-user.target`;
}

/** Reports a mistyped option now, and not later in the journal. */
function checkCall(words: readonly string[]): void {
  const program = new Command("holdfast").configureOutput({ outputError: () => {} });
  addRunCommand(program, () => {});
  refuseMistakes(program);
  for (const run of program.commands)
    run.action((url: string) => {
      const { times } = commandOf(url, run.opts());
      if (times !== undefined) timingOf(times);
      refuseRelativePaths(run);
    });
  program.parse([...words], { from: "user" });
}

function refuseRelativePaths(run: Command): void {
  for (const option of run.options) {
    const value: unknown = run.getOptionValue(option.attributeName());
    if (/<(?:path|file|directory)>/.test(option.flags) && typeof value === "string" && !isAbsolute(value))
      throw new UsageError(
        `a service starts in "/": write ${option.long} ${suggestedCommand([resolve(value)])}`,
      );
  }
}

async function ownerOf(path: string | undefined): Promise<number> {
  if (path === undefined) return userId();
  try {
    return (await stat(path)).uid;
  } catch (error) {
    throw new FileError("read", path, error);
  }
}

function quoted(word: string): string {
  return /^[\w/.:@=,+-]+$/.test(word) ? word : `"${word.replaceAll(/["\\]/g, "\\$&").replaceAll("%", "%%")}"`;
}
