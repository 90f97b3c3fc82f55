/*
 * Looks paths up and opens them.
 *
 * open(2) is two requests, LOOKUP and OPEN, and the file may be replaced between them. OPEN then answers ESTALE and the kernel starts over, but only once.
 * So after an ESTALE the lookups of that path open the version that they report, and keep it open for the OPEN that follows.
 */
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { Backend } from "../backend.ts";
import { errnoOf, ErrnoRefusal } from "../errno.ts";
import type { Node, NodeTable } from "./node-table.ts";
import type { OpenFiles } from "./open-files.ts";

/** Time for a program's next request, also on a busy machine. */
const HOLD_MS = 2000;

/** Ends a lookup in a file system that never opens the version that it reports. */
const ATTEMPTS_MAX = 64;

/** What a resolver works on. */
export interface ResolverParts {
  readonly backend: Backend;
  readonly nodes: NodeTable;
  readonly files: OpenFiles;
}

/** Answers LOOKUP and OPEN. */
export class PathResolver {
  readonly #parts: ResolverParts;
  /** Paths that got ESTALE lately. */
  readonly #changing: Map<string, Timer> = new Map();

  constructor(parts: ResolverParts) {
    this.#parts = parts;
  }

  async lookup(path: string, signal: AbortSignal): Promise<Node> {
    const { backend, nodes, files } = this.#parts;
    for (let attempt = 1; ; attempt += 1) {
      const isChanging = this.#changing.has(path);
      const attributes = await backend.call({ type: "stat", path }, signal);
      if (attributes === undefined) throw new ErrnoRefusal("ENOENT");
      const node = nodes.remember(path, attributes);
      if (!isChanging || attributes.type === "folder") return node;
      try {
        await this.open(node, signal);
        setTimeout(() => files.release(node.id), HOLD_MS).unref();
        return node;
      } catch (error) {
        nodes.forget({ id: node.id, count: 1 });
        if (errnoOf(error) !== "ESTALE" || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  }

  async open(node: Node, signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.files.acquire(node, signal);
    } catch (error) {
      if (errnoOf(error) === "ESTALE") this.#markChanging(node.path);
      throw error;
    }
  }

  #markChanging(path: string): void {
    clearTimeout(this.#changing.get(path));
    this.#changing.set(path, setTimeout(() => this.#changing.delete(path), HOLD_MS).unref());
  }
}
