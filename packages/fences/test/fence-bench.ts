/* A fence on a device in memory that says of itself what a test wants. */
import { writeFile } from "node:fs/promises";
import { openBlockDevice, type OpenedBlockDevice } from "@holdfast/block-device";
import {
  type FenceAgent,
  type FenceAnswer,
  type FenceTarget,
  SILENT_LOGGER,
  UNKNOWN_PROCESS,
} from "@holdfast/environment/internal";
import type { FencePlace } from "../src/fence-kind.ts";
import { enrolIn } from "../src/named-fence.ts";

/** A place whose device is all zeros, behind a bridge on this host. */
export async function bridgedPlace(log = SILENT_LOGGER): Promise<FencePlace> {
  const memory = await openBlockDevice("memory:fence-bench?size=16M");
  const device: OpenedBlockDevice = Object.create(memory, { url: { value: "nbd://127.0.0.1/volume" } });
  return { device, log, signal: new AbortController().signal };
}

export async function enrolled(text: string, log = SILENT_LOGGER): Promise<FenceAgent> {
  const { device, ...ports } = await bridgedPlace(log);
  const { fenceAgent } = await enrolIn(text, device, { ...ports, open: () => Promise.resolve(device) });
  if (fenceAgent === undefined) throw new Error("an enrolment gives an agent");
  return fenceAgent;
}

export function ask(agent: FenceAgent, target: Partial<FenceTarget>): Promise<FenceAnswer> {
  return agent.fence({ rid: 7n, address: "", process: UNKNOWN_PROCESS, reason: "a test", ...target }).answer;
}

export async function writeScript(path: string, body: string): Promise<string> {
  await writeFile(path, `#!/bin/sh\ncd "$(dirname "$0")"\n${body}\n`, { mode: 0o755 });
  return path;
}
