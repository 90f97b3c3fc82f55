/* Reads each piece and each blob of a bucket once. A damaged blob spoils only the moments in which its object exists. */
import { ObjectHead } from "@holdfast/object-store/internal";
import type { BucketEntry } from "../buckets/bucket.ts";
import { sideBySide } from "../buckets/side-by-side.ts";
import { ObjectData, Section, textOf, wordOf } from "../format/entries.ts";
import type { Piece } from "../format/names.ts";
import { type BucketAccess, DamagedFileError, readEntries, verifyFile } from "../format/piece-file.ts";
import { type Findings, type HistoryMoments, listMoments } from "./list-moments.ts";

/** Objects by the keys of their entries. Undefined stands for a deletion. */
type Objects = Map<string, Pick<ObjectHead, "store" | "id"> | undefined>;

/** What a piece says of objects. */
interface ObjectChanges {
  readonly objects: Objects;
  readonly droppedStores: Set<number>;
  readonly blobs: (BucketEntry & { readonly object: number })[];
}

/** Pieces that are read side by side. Most are small, so the time goes into round trips. */
const READS_MAX = 16;

/** Like {@link listMoments}, but a moment counts only if all its files are intact. */
export function verifyMoments(access: BucketAccess): Promise<readonly HistoryMoments[]> {
  const verifier = new Verifier(access);
  return listMoments(access, (pieces) => verifier.examine(pieces));
}

class Verifier {
  readonly #access: BucketAccess;
  /** For each piece that was read: its own damage, or that of its blobs. */
  readonly #pieces: Map<string, readonly DamagedFileError[]> = new Map();
  readonly #blobs: Map<string, DamagedFileError | void> = new Map();
  /** The objects with a damaged blob, for each moment that has any. */
  readonly #spoiled: Map<string, Objects> = new Map();

  constructor(access: BucketAccess) {
    this.#access = access;
  }

  async examine(pieces: readonly Piece[]): Promise<Findings> {
    const unread = pieces
      .filter(({ key }) => !this.#pieces.has(key))
      .sort((a, b) => a.to.number - b.to.number);
    for (let from = 0; from < unread.length; from += READS_MAX) {
      const reads = unread
        .slice(from, from + READS_MAX)
        .map(async (piece) => [piece, await orDamage(readChanges(this.#access, piece))] as const);
      const batch = await Promise.all(reads);
      await this.#verifyBlobs(
        batch.flatMap(([, read]) => (read instanceof DamagedFileError ? [] : read.blobs)),
      );
      for (const [piece, read] of batch)
        this.#pieces.set(piece.key, read instanceof DamagedFileError ? [read] : this.#follow(piece, read));
    }
    const damage = pieces.flatMap(({ key }) => this.#pieces.get(key) ?? []);
    const damagedKeys = new Set(damage.map(({ key }) => key));
    return {
      intact: pieces.filter(({ key }) => !damagedKeys.has(key)),
      problems: damage.map(({ message }) => message),
      lacksObjects: ({ name }) => this.#spoiled.has(name),
    };
  }

  async #verifyBlobs(blobs: readonly BucketEntry[]): Promise<void> {
    const unread = new Map(blobs.filter(({ key }) => !this.#blobs.has(key)).map((blob) => [blob.key, blob]));
    const findings = sideBySide(unread.values(), {
      sizeOf: ({ sizeBytes }) => sizeBytes,
      run: async (blob) => [blob.key, await orDamage(verifyFile(this.#access, blob))] as const,
    });
    for await (const [key, damage] of findings) this.#blobs.set(key, damage);
  }

  /** Notes the spoiled objects of a piece's moment. Returns the damage in its blobs. */
  #follow(
    { from, to }: Piece,
    { objects, droppedStores, blobs }: ObjectChanges,
  ): readonly DamagedFileError[] {
    const before = [...(this.#spoiled.get(from?.name ?? "") ?? [])];
    const ids = new Set(before.map(([, head]) => head?.id));
    const damage: DamagedFileError[] = [];
    for (const blob of blobs) {
      const error = this.#blobs.get(blob.key);
      if (error === undefined) continue;
      damage.push(error);
      ids.add(blob.object);
    }
    const after = [...new Map([...before, ...objects])].filter(
      ([, head]) => head !== undefined && ids.has(head.id) && !droppedStores.has(head.store),
    );
    if (after.length > 0) this.#spoiled.set(to.name, new Map(after));
    return damage;
  }
}

async function readChanges(access: BucketAccess, piece: Piece): Promise<ObjectChanges> {
  const changes: ObjectChanges = { objects: new Map(), droppedStores: new Set(), blobs: [] };
  for await (const page of readEntries(access, piece))
    for (const { key, value } of page) {
      if (key[0] === Section.store && value === undefined) changes.droppedStores.add(Number(wordOf(key, 0)));
      if (key[0] === Section.object) changes.objects.set(textOf(key), value && ObjectHead.decode(value));
      const blob = key[0] === Section.data ? value && ObjectData.decode(value).blob : undefined;
      if (blob !== undefined) changes.blobs.push({ ...blob, object: Number(wordOf(key, 1)) });
    }
  return changes;
}

function orDamage<T>(read: Promise<T>): Promise<T | DamagedFileError> {
  return read.catch((error: unknown) => {
    if (error instanceof DamagedFileError) return error;
    throw error;
  });
}
