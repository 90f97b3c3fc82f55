/*
 * All runs of one member: streams, rollbacks and clones.
 *
 * A farewell frees the member's blocks, also those of sessions that are still open. So no write of a run starts once the member closes.
 */
import { defer, deviceWith } from "@holdfast/environment/internal";
import type { Restore } from "@holdfast/item-store";
import { BeginRestoreRequest, ClosedError, ReceiveCommand, ReceiveState } from "@holdfast/volume/internal";
import { explained } from "./errors.ts";
import { Receiving } from "./receiving.ts";
import { type ReceiveCall, type ReceivePorts, SortedRunSession } from "./sorted-run-session.ts";
import { withGrace } from "./with-grace.ts";

/** The runs of a member. */
export class MemberSortedRuns {
  readonly receiving: Receiving;
  readonly #ports: ReceivePorts;
  readonly #writes: Set<Promise<void>> = new Set();
  #isClosed = false;

  constructor(ports: ReceivePorts) {
    const device = deviceWith(ports.device, {
      write: (offsetBytes, bytes, options) =>
        this.#whileOpen(() => ports.device.write(offsetBytes, bytes, options)),
    });
    this.#ports = { ...ports, device };
    this.receiving = new Receiving(this.#ports);
  }

  /** Carries out a rollback or a clone, and resolves with the number of the dataset that it has filled. */
  restore(restore: Restore): Promise<bigint> {
    const { source, cloneName, snapshot, signal } = restore;
    const what = cloneName === undefined ? "the rollback" : "the clone";
    const call = { source: source.name, target: cloneName ?? source.name, snapshot, signal, what };
    return withGrace(this.#restore(restore, call), call, this.#ports.clock);
  }

  /** Resolves when no write is in flight. Their errors go to their sessions. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#writes);
  }

  async #restore(
    { source, snapshot, guid, cloneName, isDemotion, fill }: Restore,
    call: ReceiveCall,
  ): Promise<bigint> {
    const ask = (): Promise<Uint8Array> =>
      this.#ports.link.operation(ReceiveCommand.beginRestore, (operation) =>
        BeginRestoreRequest.encode({
          ...operation,
          source: source.id,
          snapshot,
          guid,
          cloneName,
          isDemotion,
        }),
      );
    const reply = this.#ports.directory.withTree(ask, call.signal);
    const session = new SortedRunSession(
      this.#ports,
      ReceiveState.decode(await explained(reply, call)),
      call,
    );
    try {
      await fill(session);
      await session.accept();
      return session.dataset;
    } catch (error) {
      await session.tidied(session.discard());
      throw error;
    }
  }

  async #whileOpen(write: () => Promise<void>): Promise<void> {
    const { failure } = this.#ports.link;
    if (this.#isClosed || failure !== undefined) throw failure ?? new ClosedError();
    const writing = write();
    this.#writes.add(writing);
    using _ = defer(() => this.#writes.delete(writing));
    await writing;
  }
}
