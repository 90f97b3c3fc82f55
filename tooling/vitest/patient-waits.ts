/*
 * `vi.waitFor` and `vi.waitUntil` give up after a second, and Vitest has no setting for that.
 */
import { vi } from "vitest";
import { WAIT_MS } from "./patience.ts";

type WaitOptions = Parameters<typeof vi.waitFor>[1];

const { waitFor, waitUntil } = vi;

vi.waitFor = (check, options) => waitFor(check, patient(options));
vi.waitUntil = (check, options) => waitUntil(check, patient(options));

function patient(options: WaitOptions): WaitOptions {
  return typeof options === "number" ? options : { timeout: WAIT_MS, ...options };
}
