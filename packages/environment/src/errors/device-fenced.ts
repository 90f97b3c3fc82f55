/* The error of a host that the storage has cut off. Unlike an outage, it does not pass by waiting. */
import { isError } from "../runtime/any-realm.ts";
import { DeviceError } from "./holdfast-error.ts";

/**
 * The error for a device that refuses this host. It has no cause: messages quote the root cause, and the system's error has no name.
 *
 * @param reason - The evidence, and what to do.
 */
export function fencedError(facts: DeviceError["facts"], reason: string): DeviceError {
  const message = `this host is fenced from device ${facts.device}: ${reason}`;
  return new DeviceError("ERR_HOLDFAST_DEVICE_FENCED", message, facts);
}

/** True if an error, or one of its causes, says that the device refuses this host. */
export function isDeviceFenced(error: unknown): error is Error {
  for (let cause = error; isError(cause); cause = cause.cause)
    if (cause instanceof DeviceError && cause.code === "ERR_HOLDFAST_DEVICE_FENCED") return true;
  return false;
}
