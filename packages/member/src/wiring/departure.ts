/* How a member leaves: with a farewell, by abandoning its place, or because it was lost. Its blocks are released only after its last write. */
import { defer, onAbort } from "@holdfast/environment/internal";
import { ClosedError, NoSpaceError } from "@holdfast/volume/internal";
import type { WriteWatch } from "../space/write-watch.ts";
import { Draining } from "../leaving/draining.ts";
import { endAnswerOf } from "../voter/end-probe.ts";
import { EndedMembers } from "../leaving/ended-members.ts";
import type { WriteGate } from "../leaving/write-gate.ts";
import type { Listening } from "./member-socket.ts";
import type { PartsContext } from "./context.ts";

/** The parts of a member that {@link Departure} uses. */
export interface DepartureParts {
  readonly gate: WriteGate;
  readonly writes: WriteWatch;
  /** The listener, or the socket of a member without one. */
  readonly listening: Listening | undefined;
  /** Returns the blocks that the member does not need. */
  readonly returnBlocks: () => Promise<void>;
  /** Called before the link closes. */
  readonly onEnd: () => void;
}

/** The end of one membership. */
export class Departure {
  readonly #parts: PartsContext;
  readonly #hooks: DepartureParts;
  readonly #draining: Draining;
  /** True once a server may have recorded this member. */
  #hasMetServer = false;
  /** True once the farewell was answered and no write of this member can still land. */
  #isForgotten = false;
  /** The resignation that follows a refused opening. */
  #resigned: Promise<unknown> | undefined;

  constructor(parts: PartsContext, hooks: DepartureParts) {
    this.#parts = parts;
    this.#hooks = hooks;
    this.#draining = this.#makeDraining();
  }

  /** A server may have recorded this member. */
  metServer(ask: Parameters<Draining["meet"]>[0]): void {
    this.#hasMetServer = true;
    this.#draining.meet(ask);
  }

  /** The server of `term` counts this member in, so the grants of its own earlier reigns can be released. */
  countedIn(term: bigint): void {
    void this.#parts.reign?.releaseBelow(term, () => this.#draining.releaseReigns(term));
  }

  /** Stops the server role: without a membership, this process's locks could not be revoked, nor its blocks reclaimed. */
  lost(error: Error): void {
    const { link, reign, rid, options } = this.#parts;
    const { log, onLost, knownDamage } = options;
    // The socket may stay until the process exits. A closure would keep the whole member in memory.
    this.#hooks.listening?.answerWith(endAnswerOf.bind(undefined, rid));
    // A process that was refused holds nothing. Its server resigns, or each refusal would leave a grant in quarantine.
    const isRefused = !link.hasJoined && (error instanceof NoSpaceError || error === knownDamage);
    const stopped = (isRefused ? reign?.resign() : reign?.stop())?.catch((cause: unknown) =>
      log.error({ event: "server.stop-failed", rid, err: cause }, "the server did not stop"),
    );
    if (isRefused) this.#resigned = stopped;
    const isDeliberate = error instanceof ClosedError;
    // Before the member has joined, the opening rejects with the error instead.
    if (!link.hasJoined || isDeliberate) return;
    void Promise.resolve(stopped).then(() => this.release());
    onLost?.(error);
  }

  /** Says farewell; see {@link ServerLink.farewell}. */
  async farewell(): Promise<void> {
    const { writes } = this.#hooks;
    const isServing = (await this.#parts.reign?.quiet()) ?? false;
    // A server's writes in flight belong to its reign.
    const mayBeWritten = writes.hasFailed || (writes.isWriting && !isServing);
    if (mayBeWritten) await this.#hooks.returnBlocks();
    await this.#parts.link.farewell({ mayBeWritten, isServing });
    this.#isForgotten = !mayBeWritten;
  }

  /** Hands over the server role, disconnects and stops listening. {@link release} must follow. */
  async leave(): Promise<void> {
    const { listening } = this.#hooks;
    let isInOrder = false;
    try {
      isInOrder = (await this.#parts.reign?.resign()) ?? true;
    } finally {
      await this.#end();
      await (isInOrder && this.#isForgotten ? listening?.close() : listening?.abandon());
    }
  }

  /** Tells the server that this member's writes have ended, unless it has left no blocks. The wait ends when `signal` aborts. */
  async release(signal?: AbortSignal): Promise<void> {
    if (!this.#leavesBlocks) return;
    const told = this.#draining.tell();
    const unwatch = onAbort(signal, () => this.#draining.giveUp());
    await told.finally(unwatch);
  }

  /** Ends the attempt to tell the server. A later member of this process can still deliver the notice. */
  giveUpRelease(): void {
    this.#draining.giveUp();
  }

  /** Leaves without a farewell. */
  async abandon(): Promise<void> {
    const { listening } = this.#hooks;
    this.#draining.giveUp();
    await this.#end();
    await (this.#parts.link.hasJoined ? listening?.abandon() : listening?.close());
  }

  async #end(): Promise<void> {
    this.#hooks.onEnd();
    this.#parts.link.close(new ClosedError());
    if (this.#resigned !== undefined) await this.#resigned;
    using _ = defer(() => {
      if (this.#leavesBlocks) void this.#draining.end();
      else this.#draining.close();
    });
    await this.#parts.reign?.stop();
  }

  /** True if this member's end leaves blocks in quarantine, or still granted in its member record. */
  get #leavesBlocks(): boolean {
    return (this.#hasMetServer && !this.#isForgotten) || this.#parts.reign?.hasUnreleasedGrants === true;
  }

  #makeDraining(): Draining {
    const { options, rid, superBlock, timing, region } = this.#parts;
    const { endedMembers = new EndedMembers(), log } = options;
    const { gate, writes, listening } = this.#hooks;
    return new Draining({
      ...options,
      rid,
      superBlock,
      timing,
      region,
      ended: endedMembers,
      gate,
      doubts: () => writes.doubts,
      ask: (command, body) => this.#parts.link.request(command, body),
      // The socket was kept open so that its closing would prove this process's exit. That evidence is no longer needed.
      onConfirmed: () => {
        listening
          ?.closeSocket()
          .catch((error: unknown) =>
            log.info({ event: "member.socket-stays", err: error }, "a socket stays"),
          );
      },
    });
  }
}
