import { createHash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Origin } from "@holdfast/environment";
import { startTestOrigin, type TestOrigin } from "@holdfast/test-origin";

export const signal: AbortSignal = new AbortController().signal;
export const TEXT = "0123456789";
export const UNAVAILABLE = { code: "ERR_HOLDFAST_ORIGIN_UNAVAILABLE", category: "retry" };
export const NOT_FOUND = { code: "ERR_HOLDFAST_ORIGIN_NOT_FOUND" };
export const CHANGED = { code: "ERR_HOLDFAST_ORIGIN_CHANGED" };
export const DENIED = { code: "ERR_HOLDFAST_ORIGIN_DENIED" };
export const INVALID = { code: "ERR_HOLDFAST_ORIGIN_INVALID" };

/** Closes it after the test. */
export function closing<T extends Pick<Origin, "close">>(thing: T): T {
  onTestFinished(() => thing.close?.());
  return thing;
}

/** A server that has {@link TEXT} under the name "a". */
export async function serve(behave?: TestOrigin["behave"]): Promise<TestOrigin> {
  const server = closing(await startTestOrigin({ a: TEXT }));
  if (behave !== undefined) server.behave = behave;
  return server;
}

export async function scratch(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-origin-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

export async function all<T>(values: AsyncIterable<T> | undefined): Promise<T[]> {
  const found = [];
  for await (const value of values ?? []) found.push(value);
  return found;
}

/** Looks an object up and reads it from `start`. */
export async function fetchText(origin: Origin, name = "a", start = 0): Promise<string> {
  const { size, version } = await origin.describe(name, signal);
  return String(Buffer.concat(await all(origin.read(name, version, start, size, signal))));
}

export function sha256(text: string, encoding: "hex" | "base64" = "hex"): string {
  return createHash("sha256").update(text).digest(encoding);
}
