/*
 * Both ends of the calls that only a volume has. Each end checks what the other one sends.
 */
import type { ObjectsPage, VolumeCalls } from "@holdfast/environment";
import { checkObjects, checkPath, checkStep, isRecord, unexpected } from "./endpoint-messages.ts";

type Values = Readonly<Record<string, unknown>>;

/** The calls of a client that may only read. */
export const READING_METHODS: ReadonlySet<string> = new Set<keyof VolumeCalls>([
  "describe",
  "namedObjects",
  "storedObjects",
]);

/** The volume of another host. */
export function remoteVolume(
  ask: (method: keyof VolumeCalls, values: Values, signal: AbortSignal | undefined) => Promise<unknown>,
): VolumeCalls {
  return {
    async describe(signal) {
      const { url, identity, sizeBytes, mode } = recordOf("the volume", await ask("describe", {}, signal));
      if (typeof url !== "string") throw unexpected("url", "a string", url);
      if (mode !== undefined && typeof mode !== "number") throw unexpected("mode", "a number", mode);
      return { url, identity: optionalText("identity", identity), sizeBytes: sizeOf(sizeBytes), mode };
    },
    async create(sizeBytes, signal) {
      await ask("create", { sizeBytes }, signal);
    },
    namedObjects: async (path, step, position, signal) =>
      pageOf(await ask("namedObjects", { path, step, position }, signal)),
    storedObjects: async (position, signal) => pageOf(await ask("storedObjects", { position }, signal)),
    async lackingObjects(path, page, signal) {
      const { wanted, taken } = recordOf("the answer", await ask("lackingObjects", { path, page }, signal));
      checkObjects("wanted", wanted);
      checkObjects("taken", taken);
      return { wanted, taken };
    },
    sweepObjects: async (signal) => (await ask("sweepObjects", {}, signal)) !== false,
  };
}

/** Executes a client's call. */
export function answerVolumeCall(
  volume: VolumeCalls | undefined,
  { method, values }: { readonly method: string; readonly values: Values },
  signal: AbortSignal | undefined,
): Promise<unknown> {
  if (volume === undefined) throw unexpected("the call", "one that a file system has", method);
  const { path, step, position, page, sizeBytes } = values;
  switch (method) {
    case "describe":
      return volume.describe(signal);
    case "create":
      return volume.create(sizeOf(sizeBytes), signal);
    case "namedObjects":
      checkPath("path", path);
      checkStep("step", step);
      return volume.namedObjects(path, step, optionalText("position", position), signal);
    case "storedObjects":
      return volume.storedObjects(optionalText("position", position), signal);
    case "lackingObjects":
      if (path !== undefined) checkPath("path", path);
      return volume.lackingObjects(path, pageOf(page), signal);
    case "sweepObjects":
      return volume.sweepObjects(signal);
    default:
      throw unexpected("method", "one that this release knows", method);
  }
}

function pageOf(value: unknown): ObjectsPage {
  const { sender, objects, next } = recordOf("the page", value);
  if (typeof sender !== "string") throw unexpected("sender", "a string", sender);
  checkObjects("objects", objects);
  return { sender, objects, next: optionalText("next", next) };
}

function recordOf(name: string, value: unknown): Values {
  if (!isRecord(value)) throw unexpected(name, "an object", value);
  return value;
}

function optionalText(name: string, value: unknown): string | undefined {
  if (value !== undefined && typeof value !== "string") throw unexpected(name, "a string", value);
  return value;
}

function sizeOf(value: unknown): number {
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
    throw unexpected("sizeBytes", "a size", value);
  return value;
}
