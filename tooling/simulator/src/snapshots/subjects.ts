/*
 * What the judges know of datasets, snapshots and bookmarks. No name is given twice, so each of them comes once and goes once.
 */
import type { BookmarkInfo } from "@holdfast/item-store";
import type { Content } from "./content.ts";

/** "coming" and "going": the call has begun, and its effect is not known. */
export type Presence = "coming" | "there" | "going" | "gone";

/** Something that is created and destroyed. */
export interface Mortal {
  readonly name: string;
  presence: Presence;
}

/** A dataset. */
export interface Subject extends Mortal {
  readonly bases: Base[];
}

/** What a snapshot shows. Its bookmarks and replicas share the picture. */
export interface Picture {
  /** Set by the first read. */
  content?: Content;
  /** The snapshot is known to exist. Only the first call counts. */
  taken(): void;
  /** Judges the first read. */
  seen(content: Content): void;
}

/** A snapshot or a bookmark. */
export interface Base extends Mortal {
  readonly subject: Subject;
  readonly kind: "snapshot" | "bookmark";
  readonly picture: Picture;
  /** Tags of holds that were answered, and whose release has not begun. */
  readonly holds: Set<string>;
  info?: BookmarkInfo;
}

/** Enters a base whose creation begins. */
export function announce(fields: Pick<Base, "subject" | "kind" | "name" | "picture">): Base {
  const base: Base = { ...fields, presence: "coming", holds: new Set() };
  base.subject.bases.push(base);
  return base;
}

/** An answer or a listing has shown the base. */
export function confirm(base: Base, info: BookmarkInfo): void {
  if (base.presence !== "coming") return;
  base.presence = "there";
  base.info = info;
  base.picture.taken();
}

/** A destruction begins. */
export function doom(mortal: Mortal): void {
  if (mortal.presence !== "gone") mortal.presence = "going";
}

/** The bases of a dataset that certainly exist, oldest first. */
export function basesOf({ bases }: Subject, kind?: Base["kind"]): readonly Base[] {
  return bases
    .filter((base) => base.presence === "there" && (kind === undefined || base.kind === kind))
    .sort((a, b) => creationOf(a) - creationOf(b));
}

export function creationOf({ info }: Base): number {
  return info?.creation ?? Infinity;
}

/** The name of a base as `changes` takes it. */
export function referenceOf({ kind, name }: Base): string {
  return kind === "bookmark" ? `#${name}` : name;
}

export function titleOf({ subject, kind, name }: Base): string {
  return `${subject.name}${kind === "bookmark" ? "#" : "@"}${name}`;
}
