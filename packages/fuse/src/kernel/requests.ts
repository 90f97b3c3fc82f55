/*
 * Requests of the kernel, as <linux/fuse.h> lays them out on little-endian machines.
 */
import { isUtf8 } from "node:buffer";

/** Size of `fuse_in_header`. */
const HEADER_BYTES = 40;

/** What a request asks for. Node numbers and handles are counters of this package, so they fit a number. */
export type Operation =
  | { readonly type: "init"; readonly minor: number; readonly readAheadBytes: number; readonly flags: number }
  | { readonly type: "lookup"; readonly name: string | undefined }
  | { readonly type: "getattr" | "open" | "release" | "opendir" | "statfs" | "unsupported" }
  | { readonly type: "releasedir"; readonly handle: number }
  | ReadOperation;

/** `fuse_read_in`. */
export interface ReadOperation {
  readonly type: "read" | "readdir" | "readdirplus";
  readonly handle: number;
  readonly offset: number;
  readonly size: number;
}

/** A message that gets no reply. */
export type Notice =
  | { readonly type: "forget"; readonly nodes: readonly { readonly id: number; readonly count: number }[] }
  | { readonly type: "interrupt"; readonly unique: bigint };

/** A message that gets one reply. */
export interface Request {
  readonly type: "request";
  readonly unique: bigint;
  readonly nodeId: number;
  /** The calling thread; 0 if it is outside of this PID namespace. */
  readonly pid: number;
  readonly operation: Operation;
}

/** Decodes one whole message. */
export function decodeMessage(bytes: Buffer): Request | Notice {
  const opcode = bytes.readUInt32LE(4);
  const nodeId = numberAt(bytes, 16);
  const body = bytes.subarray(HEADER_BYTES);
  return (
    decodeNotice(opcode, body, nodeId) ?? {
      type: "request",
      unique: bytes.readBigUInt64LE(8),
      nodeId,
      pid: bytes.readUInt32LE(32),
      operation: OPERATIONS[opcode]?.(body) ?? { type: "unsupported" },
    }
  );
}

const FORGET = 2;
const INTERRUPT = 36;
const BATCH_FORGET = 42;

const OPERATIONS: Readonly<Record<number, (body: Buffer) => Operation>> = {
  1: (body) => ({ type: "lookup", name: decodeName(body.subarray(0, body.indexOf(0))) }),
  3: () => ({ type: "getattr" }),
  14: () => ({ type: "open" }),
  15: (body) => decodeRead("read", body),
  17: () => ({ type: "statfs" }),
  18: () => ({ type: "release" }),
  26: (body) => ({
    type: "init",
    minor: body.readUInt32LE(4),
    readAheadBytes: body.readUInt32LE(8),
    flags: body.readUInt32LE(12),
  }),
  27: () => ({ type: "opendir" }),
  28: (body) => decodeRead("readdir", body),
  29: (body) => ({ type: "releasedir", handle: numberAt(body, 0) }),
  44: (body) => decodeRead("readdirplus", body),
};

function decodeNotice(opcode: number, body: Buffer, nodeId: number): Notice | undefined {
  if (opcode === INTERRUPT) return { type: "interrupt", unique: body.readBigUInt64LE(0) };
  if (opcode === FORGET) return { type: "forget", nodes: [{ id: nodeId, count: numberAt(body, 0) }] };
  if (opcode !== BATCH_FORGET) return undefined;
  const nodes = Array.from({ length: body.readUInt32LE(0) }, (_, index) => ({
    id: numberAt(body, 8 + 16 * index),
    count: numberAt(body, 16 + 16 * index),
  }));
  return { type: "forget", nodes };
}

/** Other bytes than UTF-8 would decode to U+FFFD, and so find a file of another name. */
function decodeName(bytes: Buffer): string | undefined {
  return isUtf8(bytes) ? bytes.toString() : undefined;
}

function decodeRead(type: ReadOperation["type"], body: Buffer): ReadOperation {
  return { type, handle: numberAt(body, 0), offset: numberAt(body, 8), size: body.readUInt32LE(16) };
}

function numberAt(bytes: Buffer, offset: number): number {
  return Number(bytes.readBigUInt64LE(offset));
}
