/* `exec:PATH`: the user's own executable, with a tag, a time limit and a grace period of the user's choice. */
import { resolve } from "node:path";
import { hexId, onAbort } from "@holdfast/environment/internal";
import { executableFenceAgent } from "@holdfast/platform-node";
import { FenceSetupError } from "./fence-setup-error.ts";
import { FenceAgentError, openFenceAgent } from "./open-fence-agent.ts";
import type { FenceFinding, FenceKind, FenceSetting, OpenedFence } from "./fence-kind.ts";

/** The longest timer of Node.js: the signal of a cut ends the executable before. */
const NO_LIMIT_MS = 0x7fff_ffff;

/** The fence. */
export const EXECUTABLE: FenceKind = {
  optionNames: ["tag", "scope"],
  timeoutMs: 30_000,
  // Long enough for a restarted process, or a server that was deposed before it joined, to join and protect its host.
  graceMs: 30_000,
  isForAnyMember: true,
  open,
};

async function open({ argument, options }: FenceSetting): Promise<OpenedFence> {
  const scope = options.get("scope") ?? "host";
  if (scope !== "host" && scope !== "process")
    throw new FenceSetupError({ problem: `its scope is "${scope}"`, remedy: "use host or process" });
  const path = resolve(argument);
  await openFenceAgent(path).catch((cause: unknown) => {
    if (!(cause instanceof FenceAgentError)) throw cause;
    const problem = `${path} is not a file that this process may execute`;
    throw new FenceSetupError({ problem, remedy: "check the path and its permissions" }, { cause });
  });
  const agent = executableFenceAgent(path, NO_LIMIT_MS);
  const finding: FenceFinding = { text: `${path} can be executed; what it cuts was not tried` };
  return {
    scope,
    enrol: () => Promise.resolve(options.get("tag") ?? ""),
    examine: () => Promise.resolve([finding]),
    cut: async (_tag, target, signal) => {
      const { answer, cancel } = agent.fence(target);
      const unwatch = onAbort(signal, cancel);
      const { rid, isConfirmed, detail } = await answer.finally(unwatch);
      if (!isConfirmed) throw new Error(detail);
      if (rid !== target.rid) throw new Error(`it answered for ${hexId(rid)}`);
      return detail;
    },
  };
}
