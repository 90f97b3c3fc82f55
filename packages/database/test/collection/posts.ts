/* A collection whose indexes have options. */
import type { Collection, Database } from "../../src/index.ts";

export interface Post {
  slug: string;
  tags?: string[];
  at?: number;
  parent?: string | null;
  deletedAt?: Date | null;
  replies?: { by: string }[];
}

export const POST_INDEXES = {
  slug: { fields: [{ path: "slug", ignoreCase: true }], unique: true, where: { deletedAt: null } },
  tag: {
    fields: [
      { path: "tags", each: true },
      { path: "at", descending: true },
    ],
  },
  parent: { fields: [{ path: "parent", nulls: true }, "slug"] },
  replier: { fields: [{ path: "replies.by", each: true, ignoreCase: true }] },
} as const;

export function postsOf(db: Database): Promise<Collection<Post, typeof POST_INDEXES>> {
  return db.collection<Post, typeof POST_INDEXES>("posts", { indexes: POST_INDEXES });
}
