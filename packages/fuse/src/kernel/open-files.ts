import { type Logger, unlessAborted } from "@holdfast/environment/internal";
import { type Backend, NEVER } from "../backend.ts";
import { ErrnoRefusal } from "../errno.ts";
import type { Node } from "./node-table.ts";

/** A file that is open in the backend, or being opened. */
export interface Opening {
  readonly file: number;
  readonly size: number;
  readonly opened: Promise<void>;
  userCount: number;
}

/** Opens each node once in the backend, however many programs use it. */
export class OpenFiles {
  readonly #byNodeId: Map<number, Opening> = new Map();
  readonly #backend: Backend;
  readonly #log: Logger;
  #lastFile = 0;

  constructor(backend: Backend, log: Logger) {
    this.#backend = backend;
    this.#log = log;
  }

  get size(): number {
    return this.#byNodeId.size;
  }

  get(nodeId: number): Opening | undefined {
    return this.#byNodeId.get(nodeId);
  }

  /** Adds a user, unless it throws. @throws Refusal ESTALE if the node's version is gone. */
  async acquire(node: Node, signal: AbortSignal): Promise<void> {
    const opening = this.#byNodeId.get(node.id) ?? this.#open(node);
    opening.userCount += 1;
    try {
      await unlessAborted(opening.opened, signal, () => signal.reason);
    } catch (error) {
      this.release(node.id);
      throw error;
    }
  }

  release(nodeId: number): void {
    const opening = this.#byNodeId.get(nodeId);
    if (opening === undefined || --opening.userCount > 0) return;
    this.#byNodeId.delete(nodeId);
    // The program's close(2) has returned already, so no caller is left to tell.
    this.#backend
      .call({ type: "close", file: opening.file }, NEVER)
      .catch((error: unknown) =>
        this.#log.debug({ event: "mount.call-failed", call: "close", err: error }, "a file was not closed"),
      );
  }

  #open({ id, path, attributes }: Node): Opening {
    if (attributes.type !== "file") throw new ErrnoRefusal("EISDIR");
    const file = ++this.#lastFile;
    const opened = this.#backend.call({ type: "open", file, path, version: attributes.version }, NEVER);
    const opening = { file, size: attributes.size, opened, userCount: 0 };
    this.#byNodeId.set(id, opening);
    return opening;
  }
}
