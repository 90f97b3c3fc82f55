/*
 * A folder that a program is reading. It holds one page of entries, whatever the folder's size.
 *
 * An offset is the count of entries before it. A reply never spans two pages, because the kernel may use only a part of it and ask for the rest again.
 */
import { monotonicMs } from "@holdfast/environment/real-time";
import type { Backend } from "../backend.ts";
import type { FolderEntry } from "../file-system.ts";
import { inodeOf, type Node, type NodeTable, pathIn } from "./node-table.ts";
import { direntBytes, encodeDirent, encodeEntry, ENTRY_BYTES, type NodeDefaults } from "./replies.ts";
import type { ReadOperation } from "./requests.ts";

/** Pages grow: the first names come soon, and a long listing is rarely started again. */
const PAGE_ENTRIES = { first: 256, most: 4096 };

const DOTS: readonly FolderEntry[] = [".", ".."].map((name) => ({ name, attributes: { type: "folder" } }));

/** Node 0 tells the kernel that an entry comes without attributes. */
const NO_ENTRY = Buffer.alloc(ENTRY_BYTES);

/** What an open folder works on. */
export interface FolderParts {
  readonly backend: Backend;
  readonly nodes: NodeTable;
  readonly defaults: NodeDefaults;
}

interface Page {
  readonly offset: number;
  readonly entries: readonly FolderEntry[];
  readonly isLast: boolean;
  readonly listedMs: number;
}

/** Answers READDIR and READDIRPLUS for one handle. */
export class OpenFolder {
  readonly #node: Node;
  readonly #parts: FolderParts;
  #page: Page | undefined;

  constructor(node: Node, parts: FolderParts) {
    this.#node = node;
    this.#parts = parts;
  }

  async read({ type, offset, size }: ReadOperation, signal: AbortSignal): Promise<Buffer> {
    const { nodes, defaults } = this.#parts;
    const page = await this.#pageAt(offset, signal);
    const isPlus = type === "readdirplus";
    // Old attributes would bring a replaced version back.
    const givesNodes = isPlus && monotonicMs() - page.listedMs < defaults.nameCacheMs;
    const pieces: Buffer[] = [];
    let freeBytes = size;
    let nextOffset = offset;
    for (const entry of page.entries.slice(offset - page.offset)) {
      const { name, attributes } = entry;
      freeBytes -= direntBytes(name) + (isPlus ? ENTRY_BYTES : 0);
      if (freeBytes < 0) break;
      const path = pathIn(this.#node, name);
      const isWhole = attributes.type === "folder" || "version" in attributes;
      // The kernel counts no lookup for the dots.
      const node =
        givesNodes && isWhole && !DOTS.includes(entry) ? nodes.remember(path, attributes) : undefined;
      if (isPlus) pieces.push(node === undefined ? NO_ENTRY : encodeEntry(node, defaults));
      nextOffset += 1;
      pieces.push(
        encodeDirent({
          name,
          type: attributes.type,
          inode: node?.inode ?? inodeOf(path, attributes),
          nextOffset,
        }),
      );
    }
    return Buffer.concat(pieces);
  }

  async #pageAt(offset: number, signal: AbortSignal): Promise<Page> {
    let page = this.#page;
    if (page === undefined || offset === 0 || offset < page.offset)
      page = await this.#pageAfter(undefined, signal);
    while (!page.isLast && offset >= page.offset + page.entries.length)
      page = await this.#pageAfter(page, signal);
    this.#page = page;
    return page;
  }

  async #pageAfter(former: Page | undefined, signal: AbortSignal): Promise<Page> {
    const offset = former === undefined ? 0 : former.offset + former.entries.length;
    const last = former?.entries.at(-1);
    const limit = Math.min(PAGE_ENTRIES.first + offset, PAGE_ENTRIES.most);
    const listed = await this.#parts.backend.call(
      { type: "list", path: this.#node.path, after: last?.cursor ?? last?.name, limit },
      signal,
    );
    const entries = former === undefined ? [...DOTS, ...listed] : listed;
    return { offset, entries, isLast: listed.length < limit, listedMs: monotonicMs() };
  }
}
