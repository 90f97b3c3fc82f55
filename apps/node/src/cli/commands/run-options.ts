/* The options of `holdfast run`. */
import type { FenceScope } from "@holdfast/environment";
import { checkClientAddress } from "@holdfast/remote";
import { parseCacheSize, UsageError } from "@holdfast/text";
import { DEFAULT_LISTEN_ADDRESS } from "@holdfast/volume-node";
import type { Command } from "commander";
import {
  COPY_TEXT,
  fenceOption,
  fenceScopeOption,
  logLevelOption,
  parseWait,
  URL_TEXT,
} from "../options/common-options.ts";
import type { RunCommand } from "./running-member.ts";

interface RunFlags {
  readonly listen: string;
  readonly vote: boolean;
  readonly copy?: boolean;
  readonly cache?: string;
  readonly pageCache: boolean;
  readonly http?: string;
  readonly allowHost?: readonly string[];
  readonly showJobData?: boolean;
  readonly name?: string;
  readonly fence?: string;
  readonly fenceAgent?: string;
  readonly fenceScope?: FenceScope;
  readonly clients?: string;
  readonly clientsListen?: string;
  readonly wait?: string;
  readonly timing?: string;
  readonly logLevel: string;
  readonly json?: boolean;
}

/** This host only, until the operator says otherwise. */
const CLIENTS_ADDRESS = "tls://127.0.0.1:7720";

/** Declares the command. */
export function addRunCommand(program: Command, exit: (code: number) => void): void {
  program
    .command("run")
    .description("run a member until SIGTERM")
    .argument("<url>", URL_TEXT)
    .option(
      "--listen <address>",
      'where to listen when serving; on several hosts "auto" or "auto:PORT"',
      DEFAULT_LISTEN_ADDRESS,
    )
    .option("--no-vote", "never serve and never vote")
    .option("--copy", COPY_TEXT)
    .option("--http <address>", "serve a status page, metrics and probes at HOST:PORT")
    .option(
      "--allow-host <name>",
      'with --http: answer for this host name too, or for "*"; may be repeated',
      (name, names: readonly string[] | undefined) => [...(names ?? []), name],
    )
    .option("--show-job-data", "with --http: show the data, results and stack traces of jobs")
    .option("--name <name>", "name in the status; default host/process")
    .addOption(fenceOption())
    .option(
      "--fence-agent <path>",
      "executable that cuts dead members off from the volume while this one serves",
    )
    .addOption(fenceScopeOption())
    .option(
      "--cache <size>",
      "memory for reading, such as 256M; default a sixteenth of the machine, 1G at most",
    )
    .option("--no-page-cache", "read a volume in a file past the kernel's page cache")
    .option("--clients <file>", 'serve the clients without the disk that it lists; see "holdfast client"')
    .option("--clients-listen <address>", `where they connect; default ${CLIENTS_ADDRESS}`)
    .option("--wait <seconds>", "fail if the process has not joined within this time; default never")
    .option(
      "--timing <times>",
      "comma-separated: a factor for all time-outs, such as 4, and single time-outs, such as memberTimeoutMs=10000",
    )
    .addOption(logLevelOption())
    .option("--json", "print JSON")
    .action(async (url: string, flags: RunFlags) => {
      const command = commandOf(url, flags);
      exit(await (await import("./run.ts")).runMember(command));
    });
}

/** @throws {@link UsageError} for a value that its option does not take. */
export function commandOf(url: string, flags: RunFlags): RunCommand {
  const { http, allowHost = [], showJobData = false } = flags;
  if (http === undefined && allowHost.length > 0) throw new UsageError("--allow-host needs --http");
  if (http === undefined && showJobData) throw new UsageError("--show-job-data needs --http");
  return {
    url,
    listen: flags.vote && flags.listen,
    http: http === undefined ? undefined : { address: http, allowedHosts: allowHost, showJobData },
    name: flags.name,
    isCopy: flags.copy ?? false,
    clients: clientsOf(flags),
    fence: flags.fence,
    fenceAgent: flags.fenceAgent,
    fenceScope: flags.fenceScope ?? "host",
    openTimeoutMs: flags.wait === undefined ? undefined : parseWait(flags.wait),
    cacheBytes: flags.cache === undefined ? undefined : parseCacheSize(flags.cache),
    times: flags.timing,
    usesPageCache: flags.pageCache,
    logLevel: flags.logLevel,
    isJson: flags.json ?? false,
  };
}

function clientsOf({ clients, clientsListen }: RunFlags): RunCommand["clients"] {
  if (clients === undefined && clientsListen !== undefined)
    throw new UsageError("--clients-listen needs --clients");
  const listen = clientsListen ?? CLIENTS_ADDRESS;
  checkClientAddress("--clients-listen", listen);
  return clients === undefined ? undefined : { path: clients, listen };
}
