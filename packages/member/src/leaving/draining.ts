/*
 * A living process gives back the blocks that its former reigns and memberships have left in quarantine (docs/internals/protocols/leaving.md).
 *
 * A notice is sent only when the writes that it covers have settled, and a closed gate lets no further one through (F13).
 * It excludes the blocks of failed writes, which may land at any time (F14).
 *
 * A notice that no server takes costs space only, so a failure to deliver one is only logged.
 */
import {
  type Aborter,
  type BlockExtent,
  type Cancel,
  defer,
  hexId,
  makeAborter,
  onAbort,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { Command, DrainNotice } from "@holdfast/volume/internal";
import { callServer, type ServerCallOptions } from "./call-server.ts";
import type { EndedMember, EndedMembers } from "./ended-members.ts";
import type { WriteGate } from "./write-gate.ts";

/** Sends a request to the server. */
export type Ask = (command: number, body: Uint8Array) => Promise<unknown>;

/** Options of {@link Draining}. */
export interface DrainingOptions extends Omit<ServerCallOptions, "signal"> {
  readonly rid: bigint;
  readonly ended: EndedMembers;
  /** Every write of this member passes through this gate. */
  readonly gate: WriteGate;
  /** Blocks where a failed write of this member may still land. */
  readonly doubts: () => readonly BlockExtent[];
  /** Asks over this member's link. */
  readonly ask: Ask;
  /** Called when the volume knows that this member never writes again. */
  readonly onConfirmed: () => void;
}

/** The drain notices of one member. */
export class Draining {
  readonly #options: DrainingOptions;
  readonly #volume: string;
  readonly #unlisten: Cancel;
  readonly #calling: Aborter = makeAborter();
  #ended: Promise<EndedMember> | undefined;
  #telling: Promise<void> | undefined;

  constructor(options: DrainingOptions) {
    this.#options = options;
    this.#volume = `${hexId(options.superBlock.fsid)} ${options.device.url}`;
    this.#unlisten = options.ended.listen((ended) => {
      if (ended.volume === this.#volume) void this.#deliver(ended, options.ask);
    });
  }

  /** Delivers the notices of this process's former members to a new server. They are sent before the join, which may need their blocks. */
  meet(ask: Ask): void {
    for (const ended of this.#options.ended.of(this.#volume)) void this.#deliver(ended, ask);
  }

  /** Releases this member's quarantined blocks from terms below `term`. Its reigns of those terms must be drained. */
  async releaseReigns(term: bigint): Promise<boolean> {
    const { rid, gate, doubts, ask } = this.#options;
    await gate.settled();
    return await this.#send({ rid, belowTerm: term, doubtful: doubts() }, ask);
  }

  /** Ends the writes of a member that has nothing to give back. */
  close(): void {
    this.#unlisten();
    void this.#options.gate.close();
  }

  /** Ends the writes of this member, and leaves its notice to other members of this process. Idempotent. */
  end(): Promise<EndedMember> {
    return (this.#ended ??= this.#end());
  }

  /** Like {@link end}, but also tells the server. Resolves after `memberTimeoutMs` at the latest. Idempotent. */
  tell(): Promise<void> {
    return (this.#telling ??= this.#tell());
  }

  /** Ends the wait of {@link tell}. */
  giveUp(): void {
    this.#calling.abort();
  }

  async #end(): Promise<EndedMember> {
    const { rid, gate, doubts, ended, onConfirmed } = this.#options;
    this.#unlisten();
    await gate.close();
    const notice = { rid, doubtful: doubts() };
    const onTaken = notice.doubtful.length === 0 ? onConfirmed : () => {};
    const own = { volume: this.#volume, notice, onTaken };
    ended.add(own);
    return own;
  }

  async #tell(): Promise<void> {
    const { clock, timing } = this.#options;
    const { signal } = this.#calling;
    // Silence the log: this session's lines would look like a member's search for a server.
    const ask: Ask = (command, body) =>
      callServer({ ...this.#options, log: SILENT_LOGGER, signal }, command, body);
    const told = this.end().then((own) => (signal.aborted ? undefined : this.#deliver(own, ask)));
    using _timer = defer(clock.at(clock.now() + timing.memberTimeoutMs, () => this.giveUp()));
    const over = Promise.withResolvers<void>();
    using _watch = defer(onAbort(signal, () => over.resolve()));
    await Promise.race([told, over.promise]);
  }

  async #deliver(ended: EndedMember, ask: Ask): Promise<void> {
    if (await this.#send(ended.notice, ask)) this.#options.ended.taken(ended);
  }

  async #send(notice: DrainNotice, ask: Ask): Promise<boolean> {
    try {
      await ask(Command.drained, DrainNotice.encode(notice));
      return true;
    } catch (error) {
      const facts = { event: "member.release-waits", rid: notice.rid, err: error };
      this.#options.log.info(facts, "no server has taken back the blocks of an ended member or reign yet");
      return false;
    }
  }
}
