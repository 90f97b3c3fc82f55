/*
 * One session of a receive at its member: writes the run, then has it accepted, kept or discarded.
 *
 * No operation is cancelled, because its blocks would have no known owner afterwards. A signal ends the work between two operations.
 */
import {
  type BlockDevice,
  checkLive,
  type Clock,
  copyBytes,
  type Logger,
} from "@holdfast/environment/internal";
import { OutcomeUnknownError, type SortedRunItem, type SortedRunSink } from "@holdfast/item-store";
import { SegmentRef } from "@holdfast/segment";
import {
  AcceptRequest,
  DiscardRequest,
  EMPTY_BODY,
  EvictedError,
  type Operation,
  ReceiveCommand,
  type ReceiveSession,
  StageRequest,
  type VolumeSizes,
} from "@holdfast/volume/internal";
import type { DoubtfulBlocks } from "../space/doubtful-blocks.ts";
import type { ServerDirectory } from "../items/server-directory.ts";
import type { ServerLink } from "../link/server-link.ts";
import type { Receipts } from "../receipts/receipts.ts";
import { explained, ReceiveError, type ReceiveNames } from "./errors.ts";
import { SortedRunBlocks } from "./sorted-run-blocks.ts";
import { SortedRunWriter } from "./sorted-run-writer.ts";
import type { AcceptOptions, ReceiveLimits } from "@holdfast/volume-endpoint/internal";

/** The segments that one commit stages: 16 MiB. */
const SEGMENTS_PER_STAGE = 4;

/** The items that are packed before yielding to the event loop: a few milliseconds of work. */
const ITEMS_PER_ITERATION = 4096;

/** The parts of a member that receives use. */
export interface ReceivePorts {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly rid: bigint;
  readonly clock: Clock;
  readonly log: Logger;
  readonly link: Pick<ServerLink, "operation" | "request" | "term" | "failure" | "withRoom" | "mayGrow">;
  readonly directory: Pick<ServerDirectory, "withTree">;
  readonly doubtful: DoubtfulBlocks;
  readonly sizes: VolumeSizes;
  /** Bytes of the longest value that a stream may bring. */
  readonly valueBytesMax: () => number;
  readonly limits: Partial<ReceiveLimits> | undefined;
  readonly nextSegmentId: () => bigint;
  /** If given, an `accept` that an eviction interrupts waits until its outcome is known. */
  readonly receipts?: Receipts | undefined;
}

/** The call that a session belongs to. */
export interface ReceiveCall extends ReceiveNames {
  /** Names the call when it is cancelled. */
  readonly what: string;
  readonly signal: AbortSignal | undefined;
}

/** One session of a receive. Calls must not overlap. */
export class SortedRunSession implements SortedRunSink {
  readonly dataset: bigint;
  readonly #ports: ReceivePorts;
  readonly #session: ReceiveSession;
  readonly #call: ReceiveCall;
  readonly #writer: SortedRunWriter;
  #itemCount = 0;

  constructor(ports: ReceivePorts, { dataset, session }: ReceiveSession, call: ReceiveCall) {
    const { link, doubtful, sizes, limits = {} } = ports;
    const { segmentBlocks = sizes.segmentBlocks, segmentsPerStage = SEGMENTS_PER_STAGE } = limits;
    this.dataset = dataset;
    this.#ports = ports;
    this.#session = { dataset, session };
    this.#call = call;
    this.#writer = new SortedRunWriter({
      ...ports,
      blocks: new SortedRunBlocks({ link, doubtful, segmentBlocks, grantBlocksMax: sizes.pool.refillBlocks }),
      segmentsPerStage,
      term: () => link.term,
      stage: (refs) => {
        const segments = refs.map((ref) => SegmentRef.encode(ref));
        return this.#operate(ReceiveCommand.stage, (operation) =>
          StageRequest.encode({ ...operation, dataset, session, segments }),
        );
      },
    });
  }

  /** Adds items to the run. They are not read after the signal has aborted, so the caller may then change them. */
  async write(items: Iterable<SortedRunItem>): Promise<void> {
    this.#checkLive();
    for (const { key, value } of items) {
      this.#itemCount += 1;
      if (!this.#writer.add(key, value))
        await this.#writer.addToNext(copyBytes(key), value && copyBytes(value));
      else if (this.#itemCount % ITEMS_PER_ITERATION === 0) await this.#ports.clock.yield();
      else continue;
      this.#checkLive();
    }
  }

  async accept({ nextId = 0n, tokenEpoch }: AcceptOptions = {}): Promise<void> {
    await this.#writer.flush();
    await this.#writer.release();
    await this.#ports.link.request(ReceiveCommand.awaitRoom, EMPTY_BODY, this.#call.signal);
    this.#checkLive();
    let sent: bigint | undefined;
    // If the link has already failed, the operation is never sent. Do not ask for its outcome, since the receipt may have been read by now.
    const isLinked = this.#ports.link.failure === undefined;
    await this.#operate(ReceiveCommand.accept, (numbers) => {
      if (isLinked) sent = numbers.operation;
      return AcceptRequest.encode({ ...numbers, ...this.#session, nextId, tokenEpoch });
    }).catch(async (error: unknown) => {
      if (sent === undefined || !(await this.#hasTakenEffect(sent))) throw error;
    });
  }

  /** Stages what can be staged, and returns all other blocks. */
  async suspend(): Promise<void> {
    try {
      if (!this.#writer.hasFailed) await this.#writer.flush();
    } finally {
      await this.#writer.release();
    }
  }

  async discard(): Promise<void> {
    // Run both concurrently: the dataset must become writable even if a write of this session hangs.
    await Promise.all([
      this.#writer.release(),
      this.#operate(ReceiveCommand.discard, (operation) =>
        DiscardRequest.encode({ ...operation, session: this.#session, name: "" }),
      ),
    ]);
  }

  /** Awaits the clean-up after a failure. Its error is only logged, so that it does not mask the original failure. */
  async tidied(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      const { link, log } = this.#ports;
      // A superseded session has nothing to keep, and the server tidies up for a member that has ended.
      if (error instanceof ReceiveError || link.failure !== undefined) return;
      log.warn(
        { event: "receive.untidy", dataset: this.#call.target, err: error },
        "a second error followed the end of a receive, rollback or clone",
      );
    }
  }

  /**
   * Finds out whether an operation took effect before the eviction (W20). A blind retry of a rollback would undo writes made since the
   * first one.
   */
  async #hasTakenEffect(operation: bigint): Promise<boolean> {
    const { link, rid, receipts } = this.#ports;
    if (receipts === undefined || !(link.failure instanceof EvictedError)) return false;
    const result = await receipts.resultOf(rid, operation).catch((cause: unknown) => {
      throw new OutcomeUnknownError(link.term, { cause }, "under way when its member ended");
    });
    return result !== undefined;
  }

  #checkLive(): void {
    checkLive(this.#call.signal, this.#call.what);
  }

  async #operate(command: number, encode: (operation: Operation) => Uint8Array): Promise<void> {
    await explained(this.#ports.link.operation(command, encode), this.#call);
  }
}
