/*
 * `holdfast replicate join`: the other end of an `ssh://` side. Users do not run it directly; they may put it into `authorized_keys`.
 */
import {
  checkConfined,
  joinMeeting,
  type JoinWords,
  openLocalSide,
  readJoinRequest,
  readJoinSettings,
} from "@holdfast/replication-jobs";
import { requirePosix } from "@holdfast/text";
import { printWarning } from "../output/output.ts";

/** The arguments of the command. */
export interface JoinCommand extends JoinWords {
  readonly isReadOnly: boolean;
}

/** Serves one client through the standard streams, until it has left. */
export async function runReplicateJoin(command: JoinCommand): Promise<void> {
  requirePosix("the far end of an ssh:// side", "it needs Unix sockets; use holdfast replicate serve");
  const originalCommand = process.env["SSH_ORIGINAL_COMMAND"];
  const { meeting, side } = readJoinRequest(command, originalCommand);
  const settings = readJoinSettings(command, side, originalCommand);
  if (command.only !== undefined) await checkConfined(side, command.only);
  await joinMeeting({
    name: meeting,
    open: async () => ({
      endpoint: await openLocalSide(side, command.only === undefined ? "owner" : "stranger", {
        settings,
        warn: (message) => printWarning(false, message),
      }),
      rights: command.isReadOnly ? "read" : "write",
    }),
    input: process.stdin,
    output: process.stdout,
  });
}
