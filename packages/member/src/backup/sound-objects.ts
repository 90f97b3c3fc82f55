/* Finds the damaged objects before a backup begins, because the stream cannot retract an object that fails halfway. */
import { type KeptObject, ObjectDamagedError } from "@holdfast/object-store";
import { isBadRead } from "@holdfast/segment/internal";
import type { KeptStore } from "../objects/object-keep.ts";
import type { BackupOptions } from "./backup-types.ts";
import type { VolumeContent } from "./volume-moment.ts";

/**
 * Removes the unreadable objects from the content, and reports each to `onDamage`. Without that callback, the content is returned
 * unchanged.
 */
export async function withSoundObjects(
  content: VolumeContent,
  { onDamage, signal }: BackupOptions,
): Promise<VolumeContent> {
  if (onDamage === undefined) return content;
  const stores: KeptStore[] = [];
  for (const { state, objects } of content.stores) {
    const sound: KeptObject[] = [];
    for (const object of objects)
      if (await isReadable(content.keep.stream(state.name, object, { signal }))) sound.push(object);
      else onDamage({ store: state.name, name: object.name });
    stores.push({ state, objects: sound });
  }
  return { ...content, stores };
}

async function isReadable(chunks: AsyncIterable<Uint8Array>): Promise<boolean> {
  try {
    for await (const chunk of chunks) void chunk;
    return true;
  } catch (error) {
    if (error instanceof ObjectDamagedError || isBadRead(error)) return false;
    throw error;
  }
}
