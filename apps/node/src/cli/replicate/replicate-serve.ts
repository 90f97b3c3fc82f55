/*
 * `holdfast replicate serve`: lets other hosts send to this one, or fetch from it, by `tls://` sides.
 */
import { type Logger, onAbort } from "@holdfast/environment/internal";
import {
  type Client,
  openLocalSide,
  readClientsFile,
  readKeyFile,
  serveClients,
} from "@holdfast/replication-jobs";
import { withEnding } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { makeLog } from "../output/make-log.ts";
import { print, printWarning } from "../output/output.ts";

/** Serves until a signal ends it. Resolves with the exit code. */
export async function runReplicateServe(path: string, logLevel: string, isJson: boolean): Promise<number> {
  const { listen, clients } = await readClientsFile(path);
  const log = makeLog(logLevel);
  const opened: Client[] = [];
  // Scripts take the first output for "ready", so warnings wait until the port is open.
  const warnings: Parameters<Logger["warn"]>[] = [];
  const later: Pick<Logger, "warn"> = { warn: (...warning) => void warnings.push(warning) };
  try {
    for (const { name, keyFile, side, settings, rights } of clients)
      opened.push({
        name,
        rights,
        key: await readKeyFile(keyFile, { log: later }),
        endpoint: await openLocalSide(side, "stranger", {
          settings,
          warn: (message) => printWarning(false, message),
        }),
      });
    const service = await serveClients(opened, listen, log);
    for (const warning of warnings) log.warn(...warning);
    await print(isJson, { listening: service.address, clients: clients.map(({ name }) => name) }, [
      `serving ${clients.length} ${clients.length === 1 ? "client" : "clients"} at ${service.address}`,
    ]);
    await withEnding(untilAborted);
    await service.close();
    return ExitCode.ok;
  } finally {
    await Promise.all(opened.map(({ endpoint }) => endpoint.close()));
  }
}

function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    onAbort(signal, resolve);
  });
}
