import { type Child, Transcript } from "@holdfast/processes";

/** How long the server may take to start. */
const START_MS = 30_000;

/** How a peer's server shows that it is ready, and how it is ended. */
export interface ServerHabits {
  /** Found in its piped output. Trying its port would not do, because another program may have taken that. */
  readonly ready: RegExp;
  readonly endSignal: NodeJS.Signals;
}

/** Runs `work` once a server that has just been started is ready, and then ends the server. */
export async function withServer<T>(
  server: Child,
  { ready, endSignal }: ServerHabits,
  work: () => Promise<T>,
): Promise<T> {
  try {
    await new Transcript(server.process.stdout, server.process.stderr).until(ready, START_MS);
    return await work();
  } finally {
    await server.stop(endSignal);
  }
}
