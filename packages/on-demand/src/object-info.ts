/* Turns the server's records into what callers see. */
import { headersOfLines } from "@holdfast/environment/internal";
import type { ObjectHead, ObjectInfo } from "@holdfast/object-store";
import { noteOf } from "./object-note.ts";

/** The public description of an object. */
export function objectInfo(name: string, head: ObjectHead): ObjectInfo {
  const { attributes, filledBytes } = head;
  const { reuse, headers: lines } = noteOf(head);
  const headers = lines === undefined ? undefined : headersOfLines(lines);
  const { size, version, modifiedMs, contentType, sha256 } = attributes;
  return {
    name,
    size,
    version,
    modifiedMs,
    ...(contentType === undefined ? {} : { contentType }),
    ...(headers === undefined ? {} : { headers }),
    ...(sha256 === undefined ? {} : { sha256: sha256.toHex() }),
    ...(reuse === undefined ? {} : { reuse }),
    filledBytes,
  };
}
