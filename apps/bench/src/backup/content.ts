/* The databases of the suite. */
import { randomBytes } from "node:crypto";
import type { Database } from "holdfast";
import { keysOf } from "../mixes/items.ts";

/** What a database holds. Only its keys are written again. */
export interface Content {
  readonly keysCount: number;
  readonly datasetsCount?: number;
  readonly objectsCount?: number;
}

/** Writes that a load has under way. */
const PUTS_WIDTH = 2000;
const OBJECTS_WIDTH = 32;

/** The key with a number. */
export const numberedKey: (index: number) => string = keysOf("session");

/** 100 random characters, which compression shortens by a quarter at most. */
export function newValue(): string {
  return randomBytes(75).toString("base64");
}

/** Fills a new database. */
export async function fill(
  db: Database,
  { keysCount, datasetsCount = 0, objectsCount = 0 }: Content,
): Promise<void> {
  await inBatches({ count: keysCount, width: PUTS_WIDTH }, (index) => db.put(numberedKey(index), newValue()));
  for (let index = 0; index < datasetsCount; index += 1)
    await (await db.dataset(`other-${index}`)).put("key", newValue());
  const files = await db.objects("files");
  await inBatches({ count: objectsCount, width: OBJECTS_WIDTH }, (index) =>
    files.put(`file-${index}`, newValue()),
  );
}

async function inBatches(
  { count, width }: Readonly<Record<"count" | "width", number>>,
  write: (index: number) => Promise<unknown>,
): Promise<void> {
  for (let start = 0; start < count; start += width)
    await Promise.all(
      Array.from({ length: Math.min(width, count - start) }, (_, offset) => write(start + offset)),
    );
}
