/* Some runtimes cannot flush. The permission model of Node.js turns `fdatasync` off, whatever rights a program is given. */
import { fdatasyncSync } from "node:fs";
import { hasCode, messageOf } from "@holdfast/environment/stable";
import { prepareDriveFlush } from "@holdfast/host/stable";
import { openError } from "./device-request.ts";

/** The call fails with EBADF where it is allowed. */
const NO_DESCRIPTOR = 2 ** 31 - 1;

/** @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN` if this process cannot make a write durable. */
export function checkMayFlush(url: string): void {
  try {
    prepareDriveFlush();
  } catch (error) {
    const reason = `Bun cannot call F_FULLFSYNC here, so no write would be durable (${messageOf(error)}): use Node.js, or only read`;
    throw openError(url, reason, error);
  }
  if (!("permission" in process)) return;
  try {
    fdatasyncSync(NO_DESCRIPTOR);
  } catch (error) {
    if (!hasCode(error, "ERR_ACCESS_DENIED")) return;
    const reason =
      "the permission model of Node.js forbids fdatasync, so no write would be durable: run without it, or only read";
    throw openError(url, reason, error);
  }
}
