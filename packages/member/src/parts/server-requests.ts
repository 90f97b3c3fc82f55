/* The requests that a server sends to its members. */
import type { Respond } from "@holdfast/net-reliable";
import { ObjectCommand, PinReport } from "@holdfast/object-store/internal";
import { answerCut, isCutCommand } from "../client/cut-requests.ts";
import { answerWriteOut } from "../client/space-reader.ts";
import { CompactionWorker } from "../client/compaction-worker.ts";
import { LongWaitNotices } from "../client/long-wait-notices.ts";
import { MemberGrowth } from "../client/member-growth.ts";
import { MemberSpace } from "../client/member-space.ts";
import { Monitoring } from "../client/monitoring.ts";
import { StallWatch } from "../client/stall-watch.ts";
import { TermStatusReader } from "../client/term-status-reader.ts";
import {
  Command,
  EMPTY_BODY,
  Refusal,
  LongWait,
  ServerLeaves,
  PaceOrder,
  RollCallReply,
} from "@holdfast/volume/internal";
import type { LockClientDriver } from "../locks/locking.ts";
import { MemberObjects } from "../objects/member-objects.ts";
import { Standby } from "../standby.ts";
import type { PartsContext } from "./context.ts";
import type { Voting } from "./voting.ts";

/** The parts that answer. */
export interface AnsweringParts extends PartsContext {
  readonly locks: LockClientDriver;
  readonly worker: CompactionWorker;
  readonly monitoring: Monitoring;
  readonly growth: MemberGrowth;
  readonly longWaits: LongWaitNotices;
  readonly standby: Standby;
  readonly stalls: StallWatch;
  readonly termStatus: TermStatusReader;
  readonly space: MemberSpace;
  readonly voting: Voting;
  /** Undefined until objects are used. */
  readonly usedObjects: MemberObjects | undefined;
}

/** Passes each request to its part. */
export class ServerRequests {
  readonly #parts: AnsweringParts;

  constructor(parts: AnsweringParts) {
    this.#parts = parts;
  }

  handle(command: number, body: Uint8Array, respond: Respond): void {
    if (command === Command.invalidate) this.#parts.locks.handleInvalidate(body, respond);
    else if (command === Command.compact) this.#parts.worker.accept(body, respond);
    else if (command === Command.makeRoom) this.#makeRoom(respond);
    else if (command === Command.writeOut) answerWriteOut(this.#parts.store, respond);
    else if (command === Command.reportActivity) respond(0, this.#parts.monitoring.report());
    else if (command === Command.measureDevice || command === Command.grown)
      this.#parts.growth.answer(command, body, respond);
    else if (command === Command.serverLeaves) this.#serverLeaves(body, respond);
    else if (command === Command.awaited) this.#awaited(body, respond);
    else if (command === Command.standBy || command === Command.callUp) this.#takeOrder(command, respond);
    else if (command === Command.pace) this.#takePace(body, respond);
    else if (command === Command.rollCall) void this.#answerRollCall(respond);
    else if (command === ObjectCommand.reportPins) void this.#reportPins(respond);
    else if (isCutCommand(command))
      answerCut({ link: this.#parts.link, store: this.#parts.store }, { command, body }, respond);
    else respond(Refusal.unknownCommand, EMPTY_BODY);
  }

  #awaited(body: Uint8Array, respond: Respond): void {
    this.#parts.longWaits.take(LongWait.decode(body));
    respond(0, EMPTY_BODY);
  }

  #takeOrder(command: number, respond: Respond): void {
    this.#parts.standby.order(command === Command.standBy);
    respond(0, EMPTY_BODY);
  }

  #takePace(body: Uint8Array, respond: Respond): void {
    this.#parts.link.idleMs = PaceOrder.decode(body).idleMs;
    respond(0, EMPTY_BODY);
  }

  async #answerRollCall(respond: Respond): Promise<void> {
    const isDeviceWorking = await this.#parts.stalls.isAnswered(
      async () => await this.#parts.termStatus.read(this.#parts.link.term),
    );
    respond(0, RollCallReply.encode({ wonTerm: this.#parts.voting.wonTerm, isDeviceWorking }));
  }

  async #reportPins(respond: Respond): Promise<void> {
    respond(0, PinReport.encode({ pins: (await this.#parts.usedObjects?.pins()) ?? [] }));
  }

  /** The server disconnects after this message, and the search for the next one begins. A voter need not wait for a timeout. */
  #serverLeaves(body: Uint8Array, respond: Respond): void {
    const { term, isVacant, successor } = ServerLeaves.decode(body);
    respond(0, EMPTY_BODY);
    if (isVacant) this.#parts.reign?.vacated(term, successor);
  }

  /** Returns blocks that other members need. The server goes on after the answer, or after a timeout. */
  #makeRoom(respond: Respond): void {
    const made = async (): Promise<void> =>
      this.#parts.space.release((await this.#parts.store?.makeRoom()) ?? 0);
    Promise.all([made(), this.#parts.usedObjects?.makeRoom()]).then(
      () => respond(0, EMPTY_BODY),
      // The store or the membership has ended. Both are reported elsewhere.
      () => respond(Refusal.busy, EMPTY_BODY),
    );
  }
}
