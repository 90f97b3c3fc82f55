/*
 * Marks an empty file while it is being formatted. The mark is in the first block, which a volume does not use.
 *
 * If the formatting process is killed, the mark shows that the file holds only that process's data. The next process may then start
 * again.
 */
import type { FileHandle } from "node:fs/promises";
import { BLOCK_BYTES, unlessError } from "@holdfast/environment/internal";
import { open, syncFileData } from "@holdfast/host/internal";
import { superOf } from "./super-of.ts";

const MARK = "This file is not a Holdfast volume yet. It is being made by process ";

/** Marks an empty file, durably. */
export async function markUnfinished(path: string): Promise<void> {
  const block = Buffer.alloc(BLOCK_BYTES);
  block.write(`${MARK}${process.pid}\n`);
  await writeFirstBlock(path, block);
}

/** Takes the mark away, durably. */
export async function markFinished(path: string): Promise<void> {
  await writeFirstBlock(path, Buffer.alloc(BLOCK_BYTES));
}

/** The id of the process that has marked a file; undefined if it has no mark, or cannot be read. */
export async function makerOf(path: string): Promise<number | undefined> {
  // The next use of the file reports why it cannot be opened.
  const file = await open(path, "r").catch(() => undefined);
  if (file === undefined) return undefined;
  return await withFile(file, async () => {
    // A bad sector nearby must not keep a volume from opening.
    const read = await unlessError(file.read(Buffer.alloc(MARK.length + 16), 0, MARK.length + 16, 0), "EIO");
    const text = read?.buffer.toString("latin1") ?? "";
    return text.startsWith(MARK) ? Number.parseInt(text.slice(MARK.length), 10) : undefined;
  });
}

/** True for a file whose maker has not written its super blocks. */
export async function isUnfinishedFile(path: string): Promise<boolean> {
  if ((await makerOf(path)) === undefined) return false;
  return (await unlessError(superOf(path), "ERR_HOLDFAST_NOT_A_VOLUME")) === undefined;
}

async function writeFirstBlock(path: string, block: Uint8Array): Promise<void> {
  const file = await open(path, "r+");
  await withFile(file, async () => {
    await file.write(block, 0, block.length, 0);
    await syncFileData(file);
  });
}

async function withFile<T>(file: FileHandle, use: () => Promise<T>): Promise<T> {
  try {
    return await use();
  } finally {
    await file.close();
  }
}
