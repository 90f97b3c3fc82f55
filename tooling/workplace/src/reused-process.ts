/*
 * Starting Node.js costs ten times what most commands then do. So a process whose command has left nothing behind runs the next one too.
 */
import { randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { type Child, startModule } from "@holdfast/processes";
import { inject } from "vitest";
import { changedTiming } from "./times.ts";

/** A call of the command line. */
export interface Call {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly input: string | Uint8Array;
}

/** What a command left behind. */
export interface Result {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Follows the output of each command, with its exit code. */
const END_MARK = `${randomUUID()}:`;
const END = new RegExp(`${END_MARK}(\\d+)\n$`);

/** Shared by the test files of a worker. They end when the worker does. */
const idle: Child[] = [];

/** Runs a command to its end, with the times of the test. Its process is in `running` meanwhile. */
export async function runInReusedProcess(call: Call, running: Set<Child>): Promise<Result> {
  const child = idle.pop() ?? start();
  const { connected, stdout, stderr } = child.process;
  if (!connected) throw new Error(`a process ended after its command: ${stderr?.read()}`);
  running.add(child);
  child.tell({ ...call, timing: changedTiming(), endMark: END_MARK });
  const [out, error] = await Promise.all([outputOf(stdout), outputOf(stderr)]);
  const output = { stdout: out.text, stderr: error.text };
  if (out.code === undefined) {
    await child.ended;
    running.delete(child);
    return { code: child.process.exitCode, signal: child.process.signalCode, ...output };
  }
  running.delete(child);
  idle.push(child);
  return { code: out.code, signal: null, ...output };
}

function start(): Child {
  return startModule(join(dirname(inject("command")), "loop.cjs"), [], {
    serialization: "advanced",
    stdio: ["ignore", "pipe", "pipe", "ipc"],
  });
}

/** Reads up to the end mark. There is no code if the process ends instead. */
async function outputOf(stream: Readable | null): Promise<{ readonly text: string; readonly code?: number }> {
  if (stream === null) throw new Error("the command has no output");
  let text = "";
  for await (const piece of stream.setEncoding("utf8").iterator({ destroyOnReturn: false })) {
    text += String(piece);
    const end = END.exec(text);
    if (end !== null) return { text: text.slice(0, end.index), code: Number(end[1]) };
  }
  return { text };
}
