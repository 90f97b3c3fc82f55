/*
 * A fence agent that is an executable.
 *
 * It is told whom to fence in its environment, and says by exit code 0 that this member can never write to the volume again.
 * Everything else is a no: another code, a signal, too long a time, a line that names somebody else, a file that
 * cannot be run.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { Socket } from "node:net";
import type { Fence, FenceAgent, FenceAnswer, FenceTarget } from "@holdfast/environment";
import { checkText, hexId, messageOf, numberIn } from "@holdfast/environment/stable";
import { clearTimeout, setImmediate, setTimeout } from "@holdfast/environment/real-time";
import { killGroup } from "@holdfast/host/stable";
import { AgentOutput } from "./agent-output.ts";

/** An agent that takes longer is killed with all it started, and asked again later. */
const AGENT_LIMIT_MS = 30_000;

/** What an agent printed before it ended is in its pipes by then, and read well within this time. */
const OUTPUT_GRACE_MS = 200;

/**
 * The agent at `path`, run once for each request, with `HOLDFAST_FENCE_RID` (16 hexadecimal digits),
 * `HOLDFAST_FENCE_ADDRESS`, `HOLDFAST_FENCE_HOST`, `HOLDFAST_FENCE_MACHINE_ID`, `HOLDFAST_FENCE_BOOT_ID`,
 * `HOLDFAST_FENCE_CURRENT_BOOT_ID`, `HOLDFAST_FENCE_PID`, `HOLDFAST_FENCE_TAG` and `HOLDFAST_FENCE_REASON`. It may print `fenced RID` to
 * show which member it fenced.
 */
export function executableFenceAgent(path: string, limitMs: number = AGENT_LIMIT_MS): FenceAgent {
  checkText("path", path);
  numberIn(0, Infinity)("limitMs", limitMs);
  return { fence: (target) => start(path, target, limitMs) };
}

function start(path: string, target: FenceTarget, limitMs: number): Fence {
  const { rid } = target;
  const answer = Promise.withResolvers<FenceAnswer>();
  const refuse = (detail: string): void => answer.resolve({ rid, isConfirmed: false, detail });
  const cannotRun = (cause: unknown): void => refuse(`it cannot be run: ${messageOf(cause)}`);
  const child = tryToSpawn(path, target, cannotRun);
  if (child?.pid === undefined) {
    // Without file descriptors to spare it has not even streams.
    child?.on("error", cannotRun);
    return { answer: answer.promise, cancel: () => refuse("it cannot be run") };
  }
  const output = new AgentOutput();
  child.stdin.on("error", () => {}).end();
  output.listen(child.stdout);
  output.listen(child.stderr);
  let isOver = false;
  const end = (detail: string): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    if (child.pid !== undefined) killGroup(child.pid);
    refuse(detail);
  };
  const timer = setTimeout(() => end(`it did not answer within ${limitMs / 1000} s`), limitMs);
  child.on("error", (error) => end(`it failed: ${error.message}`));
  // Not "close": a child that it left behind may hold its output open for ever.
  child.on("exit", (code, killedBy) => {
    isOver = true;
    clearTimeout(timer);
    whenRead(child, () => {
      const detail = output.text;
      if (code === 0) answer.resolve({ rid: output.namedBeside(rid), isConfirmed: true, detail });
      else refuse(`it ended with ${killedBy ?? `code ${code}`}: ${detail}`);
    });
  });
  return { answer: answer.promise, cancel: () => end("the server stopped before it answered") };
}

/**
 * Calls `action` when everything is read that an agent printed before it ended. Its output may stay open behind that: what
 * still comes is read and dropped, since a child that it left behind would die of a pipe that nobody reads.
 */
function whenRead(child: ChildProcessWithoutNullStreams, action: () => void): void {
  let isRead = false;
  const read = (): void => {
    if (isRead) return;
    isRead = true;
    clearTimeout(timer);
    action();
  };
  // Where this process stood still until the timer, it has read nothing yet: it does so before the immediate.
  const timer = setTimeout(() => setImmediate(read), OUTPUT_GRACE_MS);
  child.on("close", read);
  for (const stream of [child.stdout, child.stderr]) if (stream instanceof Socket) stream.unref();
}

/** Some errors are told by an event, some are thrown: ENOTDIR, and ETXTBSY while the file is being replaced. */
function tryToSpawn(
  path: string,
  target: FenceTarget,
  failed: (cause: unknown) => void,
): ChildProcessWithoutNullStreams | undefined {
  try {
    // A group of its own, so that what it started ends with it.
    return spawn(path, [], { env: environmentOf(target), stdio: "pipe", detached: true });
  } catch (cause) {
    failed(cause);
    return undefined;
  }
}

function environmentOf(target: FenceTarget): NodeJS.ProcessEnv {
  const { rid, address, machineId = "", currentBootId = "", tag = "", reason } = target;
  const { hostName, bootId, pid } = target.process;
  return {
    ...process.env,
    HOLDFAST_FENCE_RID: hexId(rid),
    HOLDFAST_FENCE_ADDRESS: address,
    HOLDFAST_FENCE_HOST: hostName,
    HOLDFAST_FENCE_MACHINE_ID: machineId,
    HOLDFAST_FENCE_BOOT_ID: bootId,
    HOLDFAST_FENCE_CURRENT_BOOT_ID: currentBootId,
    HOLDFAST_FENCE_PID: pid === 0 ? "" : String(pid),
    HOLDFAST_FENCE_TAG: tag,
    HOLDFAST_FENCE_REASON: reason,
  };
}
