/* The memory of this process, with that of its threads. Only the inspector can collect the garbage of a thread that another module owns. */
import { Session } from "node:inspector/promises";

/** What a process holds, in bytes. */
export interface Memory {
  /** Before the collection. */
  readonly residentBytes: number;
  /** What the heaps of the main thread and of the largest other one reach, with their buffers. Smaller threads come and go. */
  readonly liveBytes: number;
  /** The main thread is first. */
  readonly threads: readonly { readonly heapBytes: number; readonly bufferBytes: number }[];
}

/** The part of a diagnostic report that is used. */
interface Report {
  readonly javascriptHeap: { readonly usedMemory: number; readonly externalMemory: number };
  readonly workers: readonly Report[];
}

/** Collects all garbage, and measures. */
export async function measureMemory(): Promise<Memory> {
  const residentBytes = process.memoryUsage.rss();
  // The first collection lets finalizers run, and buffers are freed after it.
  for (let round = 0; round < 2; round += 1) await collectGarbage();
  const report = process.report.getReport() as Report;
  const liveBytes = liveBytesOf(report) + Math.max(0, ...report.workers.map(liveBytesOf));
  const threads = [report, ...report.workers].map(({ javascriptHeap }) => ({
    heapBytes: javascriptHeap.usedMemory,
    bufferBytes: javascriptHeap.externalMemory,
  }));
  return { residentBytes, liveBytes, threads };
}

function liveBytesOf({ javascriptHeap }: Report): number {
  return javascriptHeap.usedMemory + javascriptHeap.externalMemory;
}

async function collectGarbage(): Promise<void> {
  const method = "HeapProfiler.collectGarbage";
  const session = new Session();
  const workers = new Set<string>();
  const answers = new Map<string, () => void>();
  session.connect();
  session.on("NodeWorker.attachedToWorker", ({ params }) => workers.add(params.sessionId));
  session.on("NodeWorker.receivedMessageFromWorker", ({ params }) => answers.get(params.sessionId)?.());
  session.on("NodeWorker.detachedFromWorker", ({ params }) => {
    workers.delete(params.sessionId);
    answers.get(params.sessionId)?.();
  });
  await session.post("NodeWorker.enable", { waitForDebuggerOnStart: false });
  await session.post(method);
  for (const sessionId of workers) {
    const answered = new Promise<void>((resolve) => void answers.set(sessionId, resolve));
    const message = JSON.stringify({ id: 1, method });
    await session.post("NodeWorker.sendMessageToWorker", { sessionId, message });
    await answered;
  }
  session.disconnect();
}
