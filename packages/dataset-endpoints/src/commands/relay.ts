/*
 * Moves the rest of a stream from the command that writes it to the one that reads it, past this process.
 *
 * Node.js starts commands with a socket for each pipe, and two sockets can't be joined: something has to read the one and write the other. `dd`
 * does that in half of the time that Node.js takes. It gets this process's ends of both sockets, after what Node.js has read from the first one
 * already. How much it has moved stands in /proc while it runs, and is the last thing that it says.
 */
import { ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { text } from "node:stream/consumers";

import type { StreamBypass } from "@holdfast/environment";
import { onAbort } from "@holdfast/environment/stable";

import {
  clearInterval,
  clearTimeout,
  setInterval,
  setTimeout,
  type Timer,
} from "@holdfast/environment/real-time";
import { EndpointError } from "../endpoint-error.ts";
import type { StartedCommand } from "./start-command.ts";

/** Descriptor 3 has what was read already; only 0 to 2 are sure to wait for data. */
const SCRIPT = "cat <&3 && exec dd bs=262144";

/** Time between two looks at how much has moved, in milliseconds. */
const LOOK_MS = 200;

/** /proc also counts the closing report of `dd`, which is shorter than this. Progress lags by this much until the relay ends. */
const LAST_WORDS_BYTES_MAX = 512;

/** Exit code of a shell whose command wrote to a closed pipe. */
const PIPE_CLOSED = 141;

/**
 * Time for a relay to notice that its receiver is gone, in milliseconds: some leave their pipe to a daemon. There is one more look before
 * it is over.
 */
const NOTICE_MS = 300;

/** The receiver's end of a way around this process. */
export class Inlet {
  readonly child: StartedCommand;
  /** Resolves when nothing more moves, and all is told; undefined as long as nobody has used this end. */
  relayed: Promise<unknown> | undefined;

  constructor(child: StartedCommand) {
    this.child = child;
  }
}

/** A way whose receiver is known. */
interface OpenBypass extends StreamBypass {
  readonly receiver: Inlet & { readonly child: ChildProcess };
}

/** True if both commands were started by Node.js, and their pipes are open. */
export function canRelay(source: StartedCommand, bypass: StreamBypass | undefined): bypass is OpenBypass {
  return (
    bypass?.receiver instanceof Inlet &&
    bypass.receiver.child instanceof ChildProcess &&
    bypass.receiver.child.stdin.writable &&
    source.stdout instanceof Socket &&
    source.stdout.readable &&
    existsSync("/proc/self/io")
  );
}

/**
 * Moves what is left of the source's stdout. Gives false if the receiver did not want all of it.
 *
 * @throws {@link EndpointError} `ERR_HOLDFAST_ENDPOINT_CUT` when something else ended it.
 */
export function relay(
  source: StartedCommand,
  bypass: OpenBypass,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const result = relayRest(source, bypass, signal);
  bypass.receiver.relayed = result.catch(() => undefined);
  return result;
}

async function relayRest(
  { stdout }: StartedCommand,
  bypass: OpenBypass,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const receiver = bypass.receiver.child;
  const begun: Buffer[] = [];
  for (let piece = stdout.read() as Buffer | null; piece !== null; piece = stdout.read() as Buffer | null)
    begun.push(piece);
  // In the same turn of the event loop, so that Node.js reads no more.
  const child = spawn("sh", ["-c", SCRIPT], {
    env: { ...process.env, LC_ALL: "C" },
    stdio: [stdout, receiver.stdin, "pipe", "pipe"],
  });
  // The source has to notice when nobody reads any more.
  stdout.destroy();
  const meter = new Meter(child.pid, (bytes) => bypass.moved(bytes));
  const rest = child.stdio[3] as Socket;
  // Its end tells why.
  rest.on("error", () => undefined);
  rest.end(Buffer.concat(begun));
  const restBytes = begun.reduce((sum, { length }) => sum + length, 0);
  const kill = (): unknown => child.kill("SIGKILL");
  const unwatch = onAbort(signal, kill);
  let killer: Timer | undefined;
  const killSoon = (): void => {
    killer = setTimeout(kill, NOTICE_MS);
  };
  receiver.once("exit", killSoon);
  let said: string;
  let end: number | string | null;
  try {
    const exit = once(child, "exit") as Promise<[number | null, string | null]>;
    const [words, [exitCode, signalName]] = await Promise.all([text(child.stderr as Socket), exit]);
    said = words;
    end = exitCode ?? signalName;
  } catch (cause) {
    throw cut(String(cause), { cause });
  } finally {
    unwatch();
    receiver.off("exit", killSoon);
    clearTimeout(killer);
    meter.stop();
  }
  if (end === 0) {
    const [, lastBytes] = /^(\d+) bytes/m.exec(said) ?? [];
    meter.tell(restBytes + Number(lastBytes ?? 0));
    return true;
  }
  // A relay that said nothing has written only bytes of the stream.
  if (said === "") meter.tellSeen();
  // What ended the source, too, is told by that.
  if (signal?.aborted === true) return true;
  if (killer !== undefined) return false;
  if (end === "SIGPIPE" || end === PIPE_CLOSED || /reset by peer|Broken pipe/.test(said)) return false;
  throw cut(said.trim() || `ended by ${end}`);
}

/** Tells how much a relay has moved. */
class Meter {
  readonly #path: string;
  readonly #moved: (bytes: number) => void;
  readonly #timer: Timer;
  /** What Node.js writes in a new process before it becomes the command. */
  readonly #before: number;
  #toldBytes = 0;
  #seenBytes = 0;

  /** To be made before the relay has anything to move. */
  constructor(pid: number | undefined, moved: (bytes: number) => void) {
    this.#path = `/proc/${pid}/io`;
    this.#moved = moved;
    this.#before = this.#written();
    this.#timer = setInterval(() => this.#look(), LOOK_MS);
  }

  /** So many bytes have moved in all. */
  tell(bytes: number): void {
    if (bytes <= this.#toldBytes) return;
    this.#moved(bytes - this.#toldBytes);
    this.#toldBytes = bytes;
  }

  /** Reports the bytes that progress has lagged by. */
  tellSeen(): void {
    this.tell(this.#seenBytes);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    this.#seenBytes = Math.max(this.#seenBytes, this.#written() - this.#before);
    this.tell(this.#seenBytes - LAST_WORDS_BYTES_MAX);
  }

  #written(): number {
    try {
      const [, bytes] = /^wchar: (\d+)/m.exec(readFileSync(this.#path, "utf8")) ?? [];
      return Number(bytes);
    } catch {
      // It has ended, and says by itself what it has moved.
      return 0;
    }
  }
}

function cut(reason: string, options?: ErrorOptions): EndpointError {
  return new EndpointError(
    "ERR_HOLDFAST_ENDPOINT_CUT",
    `the stream was cut between its two commands: ${reason}`,
    {},
    options,
  );
}
