/* The commands that errors suggest to an operator. Each is complete, and works in the state that its error reports. */
import { hexId, pathOperand, suggestedCommand, withoutSecrets } from "@holdfast/environment/internal";
import type { LongWait, StatusReply } from "./protocol.ts";

/** Stands for the volume in a message whose writer does not know it. */
const SOME_URL = "URL";

/** Tells how to confirm the end of all absent members, and what that promises. */
export function fenceRemedy(url: string = SOME_URL): string {
  const command = suggestedCommand(["holdfast", "fence", pathOperand(url), "--absent", "--yes"]);
  return `let each member that is only paused go on; if every other member that does not answer has ended or is cut off from the device, and none of its writes is in flight, run "${command}"`;
}

/** The quarantined blocks that may need an operator: all but those of processes that live on the server's host. */
export function unconfirmedBlocks(status: Pick<StatusReply, "quarantine" | "quarantinedBlocks">): number {
  const living = status.quarantine.filter(({ livesHere }) => livesHere === true);
  return Math.max(
    0,
    living.reduce((rest, { blocks }) => rest - blocks, Number(status.quarantinedBlocks)),
  );
}

/** Says whom the server waits for and how long, and how to end the wait. */
export function longWaitText(wait: LongWait, url: string = SOME_URL): string {
  const { rid, name, remainingMs, othersCount } = wait;
  const named = name === "" ? hexId(rid) : `${hexId(rid)} (${name})`;
  const [whom, condition, choice] =
    othersCount === 0
      ? [`member ${named}`, "its process has", hexId(rid)]
      : [`members ${named} and ${othersCount} more`, "the processes of all absent members have", "--absent"];
  const command = suggestedCommand([
    "holdfast",
    "fence",
    pathOperand(withoutSecrets(url)),
    choice,
    "--ended",
    "--yes",
  ]);
  const end =
    wait.livesHere === true
      ? `${othersCount === 0 ? "its process" : "one of their processes"} lives on the server's host and is paused or slow, so let it go on`
      : `if ${condition} ended and left no write in flight, run "${command}"`;
  return (
    `the server waits up to ${Math.ceil(remainingMs / 1000)} s more for the silent ${whom}, whose lease may still run, ` +
    `and a new server begins that wait again; ${end}`
  );
}

/** The command that renews the terms, and confirms the end of these processes. */
export function renewCommand(url: string, fenced: readonly bigint[]): string {
  const ends = fenced.length === 0 ? [] : ["--fenced", ...fenced.map(hexId)];
  return suggestedCommand(["holdfast", "renew", pathOperand(url), ...ends]);
}

/** The command that gives a volume 16 MiB or more. */
export function growCommand(url: string, sizeBytes: bigint): string {
  const size = `${(((sizeBytes * 5n) / 4n) >> 20n) + 17n}M`;
  return suggestedCommand(["holdfast", "grow", pathOperand(url), "--size", size]);
}
