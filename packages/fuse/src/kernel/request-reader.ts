/*
 * Brings the kernel's messages into the event loop.
 *
 * Node.js cannot poll a character device. A thread that blocks in read(2) cannot be cancelled, and keeps the process from exiting while any program uses
 * the mount. So dd(1) does the blocking reads and copies each message to a pipe. Messages are small: file data only goes the other way.
 */
import { spawn } from "node:child_process";
import { MountError } from "../mount-error.ts";
import { endOf, PROGRAM_ENVIRONMENT } from "../mounting/system-programs.ts";
import type { Device } from "./device.ts";
import { decodeMessage, type Notice, type Request } from "./requests.ts";

/** Service managers signal all processes of a service. Only the mount's owner decides when reading ends. */
const SCRIPT = 'trap "" HUP INT TERM; exec dd bs=16384';

/** Reads until the mount is gone. */
export interface RequestReader {
  /** Resolves when the mount is gone or reading was stopped; rejects if reading failed. */
  readonly ended: Promise<void>;
  stop(): void;
}

/** Starts reading from a device that has been mounted. */
export function readRequests(device: Device, receive: (message: Request | Notice) => void): RequestReader {
  const child = spawn("sh", ["-c", SCRIPT], {
    stdio: [device.descriptor, "pipe", "pipe"],
    env: PROGRAM_ENVIRONMENT,
    cwd: "/",
    detached: true,
  });
  let rest: Buffer = Buffer.alloc(0);
  child.stdout?.on("data", (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= rest.readUInt32LE(0)) {
      const message = rest.subarray(0, rest.readUInt32LE(0));
      rest = rest.subarray(message.length);
      receive(decodeMessage(message));
    }
  });
  const ended = endOf(child).then((failure) => {
    if (failure === undefined || child.killed || failure.includes("No such device")) return;
    throw new MountError("ERR_HOLDFAST_MOUNT_FAILED", `cannot read /dev/fuse: ${failure}`);
  });
  return { ended, stop: () => void child.kill("SIGKILL") };
}
