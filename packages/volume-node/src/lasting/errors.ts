/* The errors of a volume between two memberships. */
import { DeviceError, firstCause, HoldfastError, isError } from "@holdfast/environment/internal";

/** Device errors that may be temporary. */
const DEVICE_TROUBLES: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_DEVICE_OPEN",
  "ERR_HOLDFAST_DEVICE_READ",
  "ERR_HOLDFAST_DEVICE_WRITE",
  "ERR_HOLDFAST_DEVICE_FLUSH",
]);

/** This process is not a member at the moment, and is reopening the volume. */
export class ReopeningError extends HoldfastError<"ERR_HOLDFAST_REOPENING", Record<string, never>> {
  static override readonly name: string = "ReopeningError";

  constructor(reason: Error) {
    super(
      "ERR_HOLDFAST_REOPENING",
      "retry",
      `the local member has left the volume${firstCause(reason)} and is reopening it: this call had no effect, try again later`,
      {},
      { cause: reason },
    );
  }
}

/** True if the error was caused by a failed operation of the device. */
export function isOfDevice(error: unknown): boolean {
  for (let cause = error; isError(cause); cause = cause.cause)
    if (cause instanceof DeviceError) return DEVICE_TROUBLES.has(cause.code);
  return false;
}
