/*
 * Judges the bytes of stored objects. A version consists of whole writes to its name: one put or append, then appends, each once. It has
 * the same bytes for every reader, and ends with the write that was answered with it.
 */
import type { ObjectInfo } from "@holdfast/object-store";
import { type Content, isRangeOf, tagAt } from "./content.ts";

/** One put or append. */
export interface ObjectWrite extends Content {
  readonly name: string;
  readonly isAppend: boolean;
}

type Version = Pick<ObjectInfo, "name" | "version" | "size">;

/** Knows all writes of a run. Each judging method returns a complaint, or undefined. */
export class VersionJudge {
  readonly #writes: Map<number, ObjectWrite> = new Map();
  /** By version, the tag of its last write. */
  readonly #lastTags: Map<string, number> = new Map();
  /** By tag, the tag of the write that it follows; 0 if it begins an object. */
  readonly #formerTags: Map<number, number> = new Map();

  /** Gives a write its tag. */
  begin(wanted: Omit<ObjectWrite, "tag">): ObjectWrite {
    const write = { ...wanted, tag: this.#writes.size + 1 };
    this.#writes.set(write.tag, write);
    if (!write.isAppend) this.#formerTags.set(write.tag, 0);
    return write;
  }

  /** Judges the answer to a write. */
  acknowledged({ tag }: Pick<Content, "tag">, { version }: Version): string | undefined {
    return agrees(this.#lastTags, version, tag) ? undefined : `version ${version} stands for two writes`;
  }

  /** Judges all bytes of one version. */
  read(info: Version, bytes: Uint8Array): string | undefined {
    if (bytes.length !== info.size) return `${bytes.length} bytes came of ${info.size}`;
    let tag = 0;
    for (let offset = 0; offset < bytes.length;) {
      const write = this.#writes.get(tagAt(bytes, offset));
      if (write?.name !== info.name || !isRangeOf(bytes.subarray(offset, offset + write.size), write))
        return `the bytes from ${offset} on are no whole write to this name`;
      if (!agrees(this.#formerTags, write.tag, tag))
        return `write ${write.tag} is misplaced at byte ${offset}`;
      tag = write.tag;
      offset += write.size;
    }
    return this.acknowledged({ tag }, info);
  }
}

/** Remembers the first value of a key; false if this one differs. */
function agrees<Key>(known: Map<Key, number>, key: Key, value: number): boolean {
  if (!known.has(key)) known.set(key, value);
  return known.get(key) === value;
}
