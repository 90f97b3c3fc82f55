/*
 * Both ends of the calls that only a volume has. Each end checks what the other one sends.
 */
import type {
  ObjectsPage,
  StoreDescription,
  VolumeCalls,
  VolumeCopyCalls,
  VolumeUpkeepCalls,
} from "@holdfast/environment";
import {
  checkObjects,
  checkPath,
  checkSettings,
  checkStep,
  isRecord,
  unexpected,
} from "./endpoint-messages.ts";

type Values = Readonly<Record<string, unknown>>;

type Method =
  | Exclude<keyof VolumeCalls, "copying" | "upkeep">
  | keyof VolumeCopyCalls
  | keyof VolumeUpkeepCalls;

/** Sends a call to the other host. */
export type AskVolume = (method: Method, values: Values, signal: AbortSignal | undefined) => Promise<unknown>;

/** The calls of a client that may only read. */
export const READING_METHODS: ReadonlySet<string> = new Set<Method>([
  "describe",
  "namedObjects",
  "storedObjects",
  "stores",
  "receivedObjects",
  "recordBackup",
]);

/** The volume of another host. */
export function remoteVolume(ask: AskVolume): Omit<VolumeCalls, "copying" | "upkeep"> {
  return {
    async describe(signal) {
      const { url, identity, sizeBytes, mode, label, votes, mayGrow, missingFolder } = recordOf(
        "the volume",
        await ask("describe", {}, signal),
      );
      if (typeof url !== "string") throw unexpected("url", "a string", url);
      if (mode !== undefined && typeof mode !== "number") throw unexpected("mode", "a number", mode);
      if (votes !== undefined && typeof votes !== "number") throw unexpected("votes", "a number", votes);
      return {
        url,
        identity: optionalText("identity", identity),
        sizeBytes: sizeOf(sizeBytes),
        mode,
        label: optionalText("label", label),
        votes,
        ...(mayGrow === true && { mayGrow }),
        missingFolder: optionalText("missingFolder", missingFolder),
      };
    },
    async create(sizeBytes, signal, label, mainMark) {
      await ask("create", { sizeBytes, label, mainMark }, signal);
    },
    async grow(sizeBytes, signal) {
      await ask("grow", { sizeBytes }, signal);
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

/** The further calls of a volume whose host has said that it knows them. */
export function remoteCopying(ask: AskVolume): VolumeCopyCalls {
  return {
    async stores(position, signal) {
      const { stores, next, isWhole, isConfined } = recordOf(
        "the page",
        await ask("stores", { position }, signal),
      );
      return {
        stores: listOf("stores", stores).map(storeOf),
        next: optionalText("next", next),
        isWhole: isWhole === true,
        isConfined: isConfined !== false,
      };
    },
    async putStore(store, signal) {
      const answer = await ask("putStore", { store }, signal);
      return answer === undefined ? undefined : storeOf(answer);
    },
    async putSettings(path, settings, signal) {
      await ask("putSettings", { path, settings }, signal);
    },
    async rollBack(path, to, signal) {
      await ask("rollBack", { path, step: { through: [], to } }, signal);
    },
    receivedObjects: async (paths, position, signal) =>
      pageOf(await ask("receivedObjects", { paths, position }, signal)),
    async releaseObjects(objects, signal) {
      await ask("releaseObjects", { objects }, signal);
    },
    sweepReleased: async (signal) => (await ask("sweepReleased", {}, signal)) !== false,
  };
}

/** Executes a client's call. */
export function answerVolumeCall(
  volume: VolumeCalls | undefined,
  { method, values }: { readonly method: string; readonly values: Values },
  signal: AbortSignal | undefined,
): Promise<unknown> {
  if (volume === undefined) throw unexpected("the call", "one that a file system has", method);
  const { path, step, position, page, sizeBytes, label, mainMark } = values;
  switch (method) {
    case "describe":
      return volume.describe(signal);
    case "create":
      return volume.create(
        sizeOf(sizeBytes),
        signal,
        optionalText("label", label),
        optionalText("mainMark", mainMark),
      );
    case "grow":
      if (volume.grow === undefined) throw unexpected("method", "one that this side allows", method);
      return volume.grow(sizeOf(sizeBytes), signal);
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
      return answerCopyCall(volume.copying, { method, values }, signal);
  }
}

function answerCopyCall(
  copying: VolumeCopyCalls,
  { method, values }: { readonly method: string; readonly values: Values },
  signal: AbortSignal | undefined,
): Promise<unknown> {
  const { path, paths, position, store, settings, objects, step } = values;
  switch (method) {
    case "stores":
      return copying.stores(optionalText("position", position), signal);
    case "putStore":
      return copying.putStore(storeOf(store), signal);
    case "putSettings":
      checkPath("path", path);
      checkSettings("settings", settings);
      return copying.putSettings(path, settings, signal);
    case "rollBack":
      if (copying.rollBack === undefined) throw unexpected("method", "one that this side allows", method);
      checkPath("path", path);
      checkStep("step", step);
      return copying.rollBack(path, step.to, signal);
    case "receivedObjects":
      return copying.receivedObjects(pathsOf("paths", paths), optionalText("position", position), signal);
    case "releaseObjects":
      checkObjects("objects", objects);
      return copying.releaseObjects(objects, signal);
    case "sweepReleased":
      return copying.sweepReleased(signal);
    default:
      throw unexpected("method", "one that this release knows", method);
  }
}

function storeOf(value: unknown): StoreDescription {
  const { name, limitBytes, origin, note } = recordOf("the store", value);
  if (typeof name !== "string") throw unexpected("name", "a string", name);
  if (origin !== undefined && note === undefined) throw unexpected("note", "present with an origin", note);
  return {
    name,
    limitBytes: limitBytes === undefined ? undefined : sizeOf(limitBytes),
    origin: optionalText("origin", origin),
    note: note === undefined ? undefined : listOf("note", note).map(byteOf),
  };
}

function byteOf(value: unknown): number {
  if (typeof value !== "number" || (value & 0xff) !== value) throw unexpected("note", "bytes", value);
  return value;
}

/** Refuses anything but a list of paths. */
export function pathsOf(name: string, value: unknown): readonly string[] {
  return listOf(name, value).map((path) => {
    checkPath(name, path);
    return path;
  });
}

function listOf(name: string, value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw unexpected(name, "a list", value);
  return value;
}

function pageOf(value: unknown): ObjectsPage {
  const { sender, objects, next, peers, isOfStores } = recordOf("the page", value);
  if (typeof sender !== "string") throw unexpected("sender", "a string", sender);
  checkObjects("objects", objects);
  return {
    sender,
    objects,
    next: optionalText("next", next),
    ...(peers !== undefined && { peers: pathsOf("peers", peers) }),
    ...(isOfStores === true && { isOfStores }),
  };
}

function recordOf(name: string, value: unknown): Values {
  if (!isRecord(value)) throw unexpected(name, "an object", value);
  return value;
}

/** Refuses anything but a text or nothing. */
export function optionalText(name: string, value: unknown): string | undefined {
  if (value !== undefined && typeof value !== "string") throw unexpected(name, "a string", value);
  return value;
}

function sizeOf(value: unknown): number {
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
    throw unexpected("sizeBytes", "a size", value);
  return value;
}
