/*
 * Brings the kernel's messages into the event loop.
 *
 * Node.js cannot poll a character device. A thread that blocks in read(2) cannot be cancelled, and keeps the process from exiting while any program uses
 * the mount. So a child process does the blocking reads and copies each message to a pipe. Messages are small: file data only goes the other way.
 *
 * The child is Node.js too, because no system program promises to pass on each read at once: the dd(1) of uutils waits for a newline.
 */
import { spawn } from "node:child_process";
import { MountError } from "../mount-error.ts";
import { endOf } from "../mounting/system-programs.ts";
import type { Device } from "./device.ts";
import { decodeMessage, type Notice, type Request } from "./requests.ts";

/**
 * Service managers signal all processes of a service, but only the mount's owner decides when reading ends. ENOENT means that a request was
 * interrupted meanwhile, and ENODEV that the mount is gone.
 */
const SCRIPT = `
  const { readSync, writeSync } = require("node:fs");
  for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"]) process.on(signal, () => {});
  const bytes = Buffer.alloc(16384);
  const despiteSignals = (call) => {
    for (;;) {
      try {
        return call();
      } catch ({ code, message }) {
        if (code === "EINTR" || code === "ENOENT") continue;
        if (code !== "ENODEV") writeSync(2, message);
        process.exit(code === "ENODEV" ? 0 : 1);
      }
    }
  };
  for (let count; (count = despiteSignals(() => readSync(0, bytes, 0, bytes.length, null))) > 0; )
    for (let at = 0; at < count; ) at += despiteSignals(() => writeSync(1, bytes, at, count - at));
`;

/** Reads until the mount is gone. */
export interface RequestReader {
  /** Resolves when the mount is gone or reading was stopped; rejects if reading failed. */
  readonly ended: Promise<void>;
  stop(): void;
}

/** Starts reading from a device that has been mounted. */
export function readRequests(device: Device, receive: (message: Request | Notice) => void): RequestReader {
  const child = spawn(process.execPath, ["-e", SCRIPT], {
    stdio: [device.descriptor, "pipe", "pipe"],
    // Without NODE_OPTIONS, whose modules would run in the child too.
    env: { LD_LIBRARY_PATH: process.env["LD_LIBRARY_PATH"], ELECTRON_RUN_AS_NODE: "1" },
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
    if (failure === undefined || child.killed) return;
    throw new MountError("ERR_HOLDFAST_MOUNT_FAILED", `cannot read /dev/fuse: ${failure}`);
  });
  return { ended, stop: () => void child.kill("SIGKILL") };
}
