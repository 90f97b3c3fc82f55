/*
 * The conversation with the kernel. All its state is here: nodes, open files and folders, unanswered requests. The backend has none that it cannot rebuild.
 */
import type { Logger } from "@holdfast/environment";
import { clearInterval, type Timer } from "@holdfast/environment/real-time";
import type { Backend } from "../backend.ts";
import { type Errno, ErrnoRefusal } from "../errno.ts";
import type { Device } from "./device.ts";
import { watchInterrupted } from "./interruption.ts";
import { NodeTable, pathIn } from "./node-table.ts";
import { OpenFiles } from "./open-files.ts";
import { OpenFolder } from "./open-folder.ts";
import { PathResolver } from "./path-resolver.ts";
import {
  EMPTY,
  encodeAttributes,
  encodeEntry,
  encodeInit,
  encodeOpen,
  encodeUsage,
  type NodeDefaults,
  OpenFlag,
} from "./replies.ts";
import type { Notice, ReadOperation, Request } from "./requests.ts";

/** What a session needs. */
export interface SessionOptions {
  readonly device: Device;
  readonly backend: Backend;
  readonly defaults: NodeDefaults;
  readonly knownFilesMax: number;
  readonly log: Logger;
}

/** The resources that a mount currently uses. */
export interface MountStatus {
  readonly nodeCount: number;
  /** Open files and folders. */
  readonly openCount: number;
  /** The number of requests that have not been answered yet. */
  readonly waitingCount: number;
}

interface Waiting {
  readonly pid: number;
  readonly aborter: AbortController;
  watch?: Timer;
}

/** Gives each request of the kernel one reply. */
export class KernelSession {
  readonly #options: SessionOptions;
  readonly #nodes: NodeTable;
  readonly #files: OpenFiles;
  readonly #resolver: PathResolver;
  readonly #folders: Map<number, OpenFolder> = new Map();
  readonly #waiting: Map<bigint, Waiting> = new Map();
  readonly #started: PromiseWithResolvers<void> = Promise.withResolvers();
  #lastHandle = 0;

  constructor(options: SessionOptions) {
    const { backend, knownFilesMax, log } = options;
    this.#options = options;
    this.#files = new OpenFiles(backend, log);
    this.#nodes = new NodeTable(knownFilesMax, ({ id }) => this.#files.get(id) !== undefined);
    this.#resolver = new PathResolver({ backend, nodes: this.#nodes, files: this.#files });
  }

  /** Resolves when the kernel has its answer to INIT. */
  get started(): Promise<void> {
    return this.#started.promise;
  }

  status(): MountStatus {
    return {
      nodeCount: this.#nodes.size,
      openCount: this.#files.size + this.#folders.size,
      waitingCount: this.#waiting.size,
    };
  }

  receive(message: Request | Notice): void {
    switch (message.type) {
      case "request":
        return void this.#serve(message);
      case "forget":
        return message.nodes.forEach((node) => this.#nodes.forget(node));
      case "interrupt":
        return this.#interrupt(message.unique);
    }
  }

  /** Gives up all requests. */
  stop(): void {
    for (const { aborter } of this.#waiting.values()) aborter.abort(new ErrnoRefusal("ENOTCONN"));
  }

  /** Messages arrive in order, so an unknown request has been answered. */
  #interrupt(unique: bigint): void {
    const waiting = this.#waiting.get(unique);
    if (waiting === undefined) return;
    waiting.watch ??= watchInterrupted(waiting.pid, () => waiting.aborter.abort(new ErrnoRefusal("EINTR")));
  }

  async #serve(request: Request): Promise<void> {
    const { device, log } = this.#options;
    const { unique, pid, operation } = request;
    const waiting: Waiting = { pid, aborter: new AbortController() };
    this.#waiting.set(unique, waiting);
    try {
      const outcome = await this.#answer(request, waiting.aborter.signal);
      if (outcome !== undefined) device.reply(unique, outcome);
      if (operation.type === "init") this.#started.resolve();
    } catch (error) {
      if (!(error instanceof ErrnoRefusal))
        log.warn({ event: "mount.call-failed", call: operation.type, err: error }, "a program gets an error");
      device.reply(unique, error instanceof ErrnoRefusal ? error.code : "EIO");
    } finally {
      clearInterval(waiting.watch);
      this.#waiting.delete(unique);
    }
  }

  /** Undefined if the backend has replied. */
  async #answer(request: Request, signal: AbortSignal): Promise<Buffer | Errno | undefined> {
    const { operation, nodeId } = request;
    const { backend, defaults } = this.#options;
    const nodes = this.#nodes;
    switch (operation.type) {
      case "init":
        return encodeInit(operation);
      case "lookup":
        if (operation.name === undefined) return "ENOENT";
        return encodeEntry(
          await this.#resolver.lookup(pathIn(nodes.get(nodeId), operation.name), signal),
          defaults,
        );
      case "getattr":
        return encodeAttributes(nodes.get(nodeId), defaults);
      case "open":
        await this.#resolver.open(nodes.get(nodeId), signal);
        return encodeOpen({ handle: 0, flags: OpenFlag.keepCache });
      case "read":
        return this.#read(request, operation, signal);
      case "release":
        this.#files.release(nodeId);
        return EMPTY;
      case "opendir":
        this.#folders.set(
          ++this.#lastHandle,
          new OpenFolder(nodes.get(nodeId), { backend, nodes, defaults }),
        );
        return encodeOpen({ handle: this.#lastHandle, flags: OpenFlag.none });
      case "readdir":
      case "readdirplus":
        return this.#folders.get(operation.handle)?.read(operation, signal) ?? "EBADF";
      case "releasedir":
        this.#folders.delete(operation.handle);
        return EMPTY;
      case "statfs":
        return encodeUsage(await backend.call({ type: "usage" }, signal));
      case "unsupported":
        // The kernel then uses its default, for flush, lseek, poll and extended attributes for example.
        return "ENOSYS";
    }
  }

  async #read(
    { nodeId, unique }: Request,
    { offset, size: wanted }: ReadOperation,
    signal: AbortSignal,
  ): Promise<Buffer | Errno | undefined> {
    const opening = this.#files.get(nodeId);
    if (opening === undefined) return "EBADF";
    const size = Math.min(wanted, opening.size - offset);
    if (size <= 0) return EMPTY;
    await this.#options.backend.call(
      { type: "read", file: opening.file, offset, size, unique: String(unique) },
      signal,
    );
    return undefined;
  }
}
