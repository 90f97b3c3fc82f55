/** An id of 64 bits as people read and type it: of a member, or of a volume; always 16 digits. */
export function hexId(id: bigint): string {
  return id.toString(16).padStart(16, "0");
}
