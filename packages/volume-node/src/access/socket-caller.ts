/* Calls through a member that runs on this host. */
import { nodePorts } from "@holdfast/platform-node";
import { callLocally, type LocalCallerOptions, type LocalProof } from "@holdfast/remote";
import type { LocalSuper } from "../files/super-of.ts";
import type { VolumeCaller } from "./access.ts";

/** The values with which a command and a member authenticate each other. */
export function localProof({
  superBlock: { fsid, key },
  device,
}: Pick<LocalSuper, "superBlock" | "device">): LocalProof {
  return { fsid, key, device };
}

/** Connects to a local member. Undefined if the member refuses, or has not answered when `signal` aborts. */
export async function socketCaller(
  options: LocalCallerOptions,
): Promise<VolumeCaller<"local member"> | undefined> {
  const caller = await callLocally(options, nodePorts);
  return (
    caller && {
      via: "local member",
      call: (call, request, given) => caller.call(call, request, given),
      close: () => caller.close(),
    }
  );
}
