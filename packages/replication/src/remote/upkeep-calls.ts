/* Both ends of `VolumeUpkeepCalls`. Each end checks what the other one sends. */
import type { VolumeUpkeepCalls } from "@holdfast/environment";
import { checkPath } from "./endpoint-messages.ts";
import { type AskVolume, optionalText, pathsOf } from "./volume-calls.ts";

/** The calls of a volume whose host has said that it knows them. */
export function remoteUpkeep(ask: AskVolume): VolumeUpkeepCalls {
  return {
    async recordBackup(signal) {
      await ask("recordBackup", {}, signal);
    },
    passObjects: async (paths, path, position, signal) =>
      optionalText("next", await ask("passObjects", { paths, path, position }, signal)),
    async renameReplica(path, newPath, signal) {
      await ask("renameReplica", { path, newPath }, signal);
    },
    async destroyReplica(path, signal) {
      await ask("destroyReplica", { path }, signal);
    },
  };
}

/** Executes a client's call. Undefined if it is another kind of call. */
export function answerUpkeepCall(
  upkeep: VolumeUpkeepCalls | undefined,
  { method, values }: { readonly method: string; readonly values: Readonly<Record<string, unknown>> },
  signal: AbortSignal | undefined,
): Promise<unknown> | undefined {
  const { path, newPath, paths, position } = values;
  switch (method) {
    case "recordBackup":
      return upkeep?.recordBackup(signal);
    case "passObjects":
      checkPath("path", path);
      return upkeep?.passObjects(pathsOf("paths", paths), path, optionalText("position", position), signal);
    case "renameReplica":
      checkPath("path", path);
      checkPath("newPath", newPath);
      return upkeep?.renameReplica(path, newPath, signal);
    case "destroyReplica":
      checkPath("path", path);
      return upkeep?.destroyReplica(path, signal);
    default:
      return undefined;
  }
}
