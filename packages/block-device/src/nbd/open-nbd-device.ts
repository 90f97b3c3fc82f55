/*
 * Opens an NBD URL: checks that the export is fit to be shared, and that it stays so whenever it is connected again.
 */
import { type Logger, type OptionChecks, SILENT_LOGGER } from "@holdfast/environment";
import {
  checkBoolean,
  checkOptions,
  checkSignal,
  checkText,
  codeOf,
  messageOf,
  numberIn,
  objectWith,
  signalWithin,
} from "@holdfast/environment/stable";
import { identityOfExport } from "../device-identity.ts";
import { openError } from "../device-request.ts";
import type { NbdConnection } from "./connection.ts";
import { dialAgain } from "./dial-again.ts";
import { dial } from "./dial.ts";
import { NbdDevice, type NbdDeviceFacts } from "./nbd-device.ts";
import type { NbdLimits } from "./nbd-limits.ts";
import { ChangedExportError, NbdProtocolError } from "./nbd-error.ts";
import { type NbdAddress, parseNbdUrl } from "./nbd-url.ts";
import type { NbdExport } from "./negotiation.ts";
import { EXPORT_FLAG } from "./protocol.ts";
import { tlsOptions } from "./tls-options.ts";

/** How to open an NBD export. */
export interface NbdOptions extends NbdLimits {
  readonly readOnly?: boolean;
  /** Cancels opening. */
  readonly signal?: AbortSignal;
  /** Receives lost and new connections. By default nothing is logged. */
  readonly log?: Logger;
}

const ms = numberIn(0, Infinity);

const NBD_OPTIONS: OptionChecks<NbdOptions> = {
  readOnly: checkBoolean,
  signal: checkSignal,
  log: objectWith("debug", "info", "warn", "error"),
  requestTimeoutMs: ms,
  giveUpMs: ms,
  connectTimeoutMs: ms,
};

const REQUEST_TIMEOUT_MS = 10_000;
const GIVE_UP_MS = 30_000;
const CONNECT_TIMEOUT_MS = 5000;
/** Longer requests go in pieces of this, so that they share the connections. */
const PIECE_BYTES = 1024 * 1024;
/** Longest range to trim or zero in one request: a server must be done with it in time. */
const RANGE_BYTES: number = 128 * 1024 * 1024;
const SECTOR_BYTES_MIN = 512;
const SECTOR_BYTES_MAX = 4096;

/**
 * Opens an export of an NBD server.
 *
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN` that says what is wrong with the URL, the server or the export.
 */
export async function openNbdDevice(url: string, options: NbdOptions = {}): Promise<NbdDevice> {
  checkText("url", url);
  checkOptions<NbdOptions>("options", options, NBD_OPTIONS);
  const address = parseNbdUrl(url);
  const tls = address.tls === undefined ? undefined : await tlsOptions(url, address.tls, options.log);
  const isReadOnly = options.readOnly === true;
  const connectTimeoutMs = options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS;
  const connect = (
    signal: AbortSignal | undefined,
    accept: (facts: NbdExport) => void,
  ): Promise<NbdConnection> =>
    dialAgain((own) => dial({ address, tls, signal: signalWithin(connectTimeoutMs, own), accept }), signal);
  try {
    const first = await connect(options.signal, (facts) => checkExport(facts, isReadOnly));
    const facts = deviceFacts(first.export, options);
    const { connectionsCount } = address;
    let known = first.export;
    const again = (signal: AbortSignal): Promise<NbdConnection> =>
      connect(signal, (found) => checkSame(found, known));
    const measure = async (): Promise<bigint> => {
      const probe = await connect(undefined, (found) =>
        checkSame(
          found,
          found.sizeBytes > known.sizeBytes ? { ...known, sizeBytes: found.sizeBytes } : known,
        ),
      );
      probe.leave(new NbdProtocolError("the export is measured"));
      checkExport(probe.export, isReadOnly);
      known = { ...known, sizeBytes: probe.export.sizeBytes };
      return deviceFacts(known, options).sizeBytes;
    };
    const identity = identityOfExport(address);
    return new NbdDevice({ url, identity, connectionsCount, ...facts, dial: again, measure }, first);
  } catch (cause) {
    throw openError(url, whyNot(address, cause), cause);
  }
}

function deviceFacts(
  facts: NbdExport,
  options: NbdOptions,
): Omit<NbdDeviceFacts, "url" | "identity" | "connectionsCount" | "dial"> {
  const sectorBytes = Math.max(SECTOR_BYTES_MIN, facts.blockBytesMin);
  const can = (flag: number): boolean => (facts.flags & flag) !== 0;
  return {
    sizeBytes: facts.sizeBytes - (facts.sizeBytes % BigInt(sectorBytes)),
    sectorBytes,
    isReadOnly: options.readOnly === true,
    pieceBytesMax: wholeSectors(Math.min(PIECE_BYTES, facts.payloadBytesMax), sectorBytes),
    rangeBytesMax: wholeSectors(Math.min(RANGE_BYTES, facts.rangeBytesMax), sectorBytes),
    canFlush: can(EXPORT_FLAG.flush),
    canTrim: can(EXPORT_FLAG.trim),
    canZero: can(EXPORT_FLAG.writeZeroes),
    requestTimeoutMs: options.requestTimeoutMs ?? REQUEST_TIMEOUT_MS,
    giveUpMs: options.giveUpMs ?? GIVE_UP_MS,
    log: options.log ?? SILENT_LOGGER,
  };
}

function wholeSectors(lengthBytes: number, sectorBytes: number): number {
  return Math.floor(lengthBytes / sectorBytes) * sectorBytes;
}

/** @throws {@link NbdProtocolError} when members cannot share the export. */
function checkExport(
  { flags, sizeBytes, blockBytesMin, payloadBytesMax }: NbdExport,
  isReadOnly: boolean,
): void {
  const can = (flag: number): boolean => (flags & flag) !== 0;
  if (sizeBytes < BigInt(SECTOR_BYTES_MAX)) throw new NbdProtocolError("the export has less than 4096 bytes");
  if (sizeBytes > BigInt(Number.MAX_SAFE_INTEGER))
    throw new NbdProtocolError("the export has 2^53 bytes or more");
  if (blockBytesMin > SECTOR_BYTES_MAX)
    throw new NbdProtocolError(`its blocks have ${blockBytesMin} bytes: more than 4096 cannot be used`);
  if (payloadBytesMax < SECTOR_BYTES_MAX)
    throw new NbdProtocolError(
      `it takes requests of at most ${payloadBytesMax} bytes: less than 4096 cannot be used`,
    );
  if (!can(EXPORT_FLAG.multiConn))
    throw new NbdProtocolError(
      "it does not guarantee that all connections see the same data (MULTI_CONN), so nothing can be shared over it; " +
        "nbdkit: omit --filter=multi-conn and --filter=cache; qemu-nbd: --shared=8; nbd-server: omit copyonwrite",
    );
  if (isReadOnly) return;
  if (can(EXPORT_FLAG.readOnly)) throw new NbdProtocolError("the export is read-only");
  if (!can(EXPORT_FLAG.fua) && !can(EXPORT_FLAG.flush))
    throw new NbdProtocolError(
      "it cannot make writes durable (neither FUA nor FLUSH); nbd-server: set flush = true and fua = true for the export",
    );
}

/** @throws {@link NbdProtocolError} when a server that came back exports something else. */
function checkSame(found: NbdExport, first: NbdExport): void {
  if (found.sizeBytes !== first.sizeBytes)
    throw new ChangedExportError(
      `it exports ${found.sizeBytes} bytes now, ${first.sizeBytes} before: open the device again`,
    );
  const lost = (first.flags & ~found.flags) | (found.flags & ~first.flags & EXPORT_FLAG.readOnly);
  const isFit =
    found.blockBytesMin <= first.blockBytesMin &&
    found.payloadBytesMax >= Math.min(PIECE_BYTES, first.payloadBytesMax);
  if (lost !== 0 || !isFit)
    throw new ChangedExportError("it has lost capabilities that it had before: open the device again");
}

function whyNot({ place }: NbdAddress, cause: unknown): string {
  const where = place.type === "tcp" ? `${place.host}:${place.port}` : place.path;
  if (cause instanceof NbdProtocolError) return `the server at ${where}: ${cause.message}`;
  if (cause instanceof DOMException && cause.name === "TimeoutError")
    return `the server at ${where} did not finish the handshake in time`;
  const code = codeOf(cause);
  if (code === "ECONNREFUSED" || code === "ENOENT") return `no NBD server listens at ${where} (${code})`;
  return `connecting to the server at ${where} failed: ${messageOf(cause)}`;
}
