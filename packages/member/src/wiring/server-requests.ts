/* The requests that a server sends to its members. */
import type { Respond } from "@holdfast/net-reliable";
import { ObjectCommand, PinReport } from "@holdfast/object-store/internal";
import {
  BackupCommand,
  Command,
  EMPTY_BODY,
  LongWait,
  PaceOrder,
  Refusal,
  RollCallReply,
  ServerLeaves,
} from "@holdfast/volume/internal";
import type { CompactionWorker } from "../manifest/compaction-worker.ts";
import { answerCut, isCutCommand } from "../snapshots/cut-requests.ts";
import type { LongWaitNotices } from "../status/long-wait-notices.ts";
import type { MemberGrowth } from "../space/member-growth.ts";
import type { MemberSpace } from "../space/member-space.ts";
import type { Monitoring } from "../status/monitoring.ts";
import { answerWriteOut } from "../space/space-reader.ts";
import type { StallWatch } from "../guards/stall-watch.ts";
import type { TermStatusReader } from "../guards/term-status-reader.ts";
import type { LockClientDriver } from "../link/locking.ts";
import type { MemberObjects } from "../stores/member-objects.ts";
import type { Standby } from "../voter/standby.ts";
import type { BackupLink } from "../backup/backup-link.ts";
import type { WriteNotices } from "../snapshots/write-notices.ts";
import type { PartsContext } from "./context.ts";
import type { Voting } from "./voting.ts";

/** The parts of a member that answer the server's requests. */
export interface AnsweringParts extends PartsContext {
  readonly locks: LockClientDriver;
  readonly worker: CompactionWorker;
  readonly monitoring: Monitoring;
  readonly notices: WriteNotices;
  readonly backup: BackupLink;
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
    const { locks, worker, store, monitoring, growth, link, notices, backup } = this.#parts;
    if (command === Command.invalidate) locks.handleInvalidate(body, respond);
    else if (command === Command.compact) worker.accept(body, respond);
    else if (command === Command.makeRoom) this.#makeRoom(respond);
    else if (command === Command.writeOut) answerWriteOut(store, respond);
    else if (command === Command.reportActivity) respond(0, monitoring.report());
    else if (command === Command.measureDevice || command === Command.grown)
      growth.answer(command, body, respond);
    else if (command === Command.serverLeaves) this.#serverLeaves(body, respond);
    else if (command === Command.prepareToServe) void this.#prepareToServe(respond);
    else if (command === Command.awaited) this.#awaited(body, respond);
    else if (command === Command.standBy || command === Command.callUp) this.#takeOrder(command, respond);
    else if (command === Command.pace) this.#takePace(body, respond);
    else if (command === Command.rollCall) void this.#answerRollCall(respond);
    else if (command === ObjectCommand.reportPins) void this.#reportPins(respond);
    else if (isCutCommand(command)) answerCut({ link, store, notices }, { command, body }, respond);
    else if (command === BackupCommand.send) backup.answer(body, respond);
    else if (command === BackupCommand.notice) backup.takeNotice(body, respond);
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
    const { stalls, termStatus, link, voting } = this.#parts;
    const isDeviceWorking = await stalls.isAnswered(async () => await termStatus.read(link.term));
    respond(0, RollCallReply.encode({ wonTerm: voting.wonTerm, isDeviceWorking }));
  }

  async #prepareToServe(respond: Respond): Promise<void> {
    await this.#parts.options.onHeir?.();
    respond(0, EMPTY_BODY);
  }

  async #reportPins(respond: Respond): Promise<void> {
    respond(0, PinReport.encode({ pins: (await this.#parts.usedObjects?.pins()) ?? [] }));
  }

  /** The server disconnects after this message, and the search for the next one begins. A voter need not wait for a timeout. */
  #serverLeaves(body: Uint8Array, respond: Respond): void {
    const { term, isVacant, successor } = ServerLeaves.decode(body);
    respond(0, EMPTY_BODY);
    if (successor !== undefined) this.#parts.link.expectServer();
    if (isVacant) this.#parts.reign?.vacated(term, successor);
  }

  /** Returns blocks that other members need. The server goes on after the answer, or after a timeout. */
  #makeRoom(respond: Respond): void {
    const { space, store } = this.#parts;
    const made = async (): Promise<void> => space.release((await store?.makeRoom()) ?? 0);
    Promise.all([made(), this.#parts.usedObjects?.makeRoom()]).then(
      () => respond(0, EMPTY_BODY),
      // The store or the membership has ended. Both are reported elsewhere.
      () => respond(Refusal.busy, EMPTY_BODY),
    );
  }
}
