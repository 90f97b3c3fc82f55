/*
 * The commits of one term: rules E6 and E7.
 *
 * A record is written to copy 0 and, once that is durable, to copy 1. So a crash never endangers both copies. Halves alternate, so the
 * previous record stays intact. The check follows. It sees a candidate that announced a later term before the record was visible; a
 * candidate that announces later sees the record. A commit succeeds only if its check passes. If the check finds a successor, the outcome
 * is unknown and the server writes nothing more in this term.
 *
 * A term's first record has an extra check between its two copies. Before that record, nothing on the device names this server, so no
 * process can have waited for its end. If the server was paused and its slots were reused for other terms, it damages one copy of a record
 * there. The check keeps it from touching the other copy.
 *
 * A server's slots are free again once it has signed out: the last write of a term is copy 1 of a record without an address. A server that
 * leaves commits such a record. A deposed server writes one too, with the content of its last record. A server that stopped before copy 1
 * of its first record never touches that copy, and signs out in copy 0.
 */
import { invariant } from "@holdfast/environment";
import { type BlocksRead, countIds, type IoEffect, type IoEvent, type NextId } from "./block-reading.ts";
import { Check, type CheckEffect } from "./check.ts";
import { checkRecordFits, sealRecord } from "./commit-record.ts";
import { RecordWriteError } from "./errors.ts";
import { halfOf, type QuorumRegion, recordBlock, useOf } from "./region.ts";
import { type TermLimits, withExtents } from "./term-limits.ts";

/** Settings of the commits of one term. */
export interface CommitConfig {
  readonly region: QuorumRegion;
  /** The term this member has won. */
  readonly term: bigint;
  /** The id of the member that has won the term and writes its commit records. */
  readonly rid: bigint;
  /**
   * The limits on the terms that candidates may bid for, as found in the record that this server took over. Absent if
   * records have no such limits.
   */
  readonly terms?: TermLimits | undefined;
}

/** The events of a term's commits. */
export type CommitEvent =
  | {
      readonly type: "commit";
      readonly payload: Uint8Array;
      readonly address: string;
      /** New limits on the terms that candidates may bid for, to be stored in this record. Default: unchanged. */
      readonly terms?: TermLimits | undefined;
    }
  /**
   * Tells a deposed server to write its last record, which frees its term's slots. No write is in flight, but the last
   * requested write may have been skipped.
   */
  | { readonly type: "sign-out" }
  | IoEvent;

/** How a commit ends. */
export type CommitOutcome =
  /** The record is committed permanently. */
  | { readonly type: "committed"; readonly seq: bigint }
  /**
   * A candidate has announced a later term. The outcome of this commit is unknown, and the server makes no further
   * commit.
   */
  | { readonly type: "deposed"; readonly by: bigint }
  /** The device reported an error. The outcome of this commit is unknown, and the server makes no further commit. */
  | { readonly type: "failed"; readonly error: RecordWriteError }
  /** Nothing more is written in this term. */
  | { readonly type: "signed-out" };

/** The effects of a term's commits. */
export type CommitEffect = IoEffect | CommitOutcome;

type CommitStep =
  | { readonly type: "idle" }
  | {
      readonly type: "write";
      readonly block: bigint;
      readonly blocksLeft: readonly bigint[];
      readonly body: Body;
    }
  | {
      readonly type: "look";
      readonly check: Check;
      readonly blocksLeft: readonly bigint[];
      readonly body: Body;
    }
  | { readonly type: "check"; readonly check: Check }
  | { readonly type: "sign-out"; readonly block: bigint; readonly blocksLeft: readonly bigint[] }
  | { readonly type: "over" };

type Body = Extract<CommitEvent, { type: "commit" }>;

/** The commits of one term, one at a time. */
export class Commit {
  /** This machine keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #config: CommitConfig;
  readonly #nextId: NextId = countIds();
  #seq = 0n;
  /** The content of the newest record. */
  #newestBody: Body | undefined;
  /** True once copy 1 of the first record may have been written. */
  #mayHaveSecondCopy = false;
  #terms: TermLimits | undefined;
  readonly #use: QuorumRegion;
  #step: CommitStep = { type: "idle" };

  constructor(config: CommitConfig) {
    this.#config = config;
    this.#terms = config.terms;
    this.#use = useOf(withExtents(config.region, config.terms), config.term);
  }

  /**
   * Takes one event and returns the effects it causes, in the order they must happen.
   *
   * @throws RangeError when the payload or the address of a `commit` is too long; nothing has changed then.
   */
  handle(event: CommitEvent): readonly CommitEffect[] {
    switch (event.type) {
      case "commit":
        invariant(this.#step.type === "idle", "one record is in flight at a time, and none after the last");
        checkRecordFits({ ...event, terms: event.terms ?? this.#terms });
        this.#terms = event.terms ?? this.#terms;
        this.#seq += 1n;
        this.#newestBody = event;
        return this.#writeNext(this.#placesOf(this.#seq), event);
      case "sign-out":
        return this.#signOut();
      case "block-written":
        if (this.#step.type === "sign-out") return this.#writeFarewell(this.#step.blocksLeft);
        invariant(this.#step.type === "write", "a record was being written");
        return this.#afterWrite(this.#step.blocksLeft, this.#step.body);
      case "block-write-failed":
        return this.#fail(event.cause);
      case "blocks-read":
        return this.#afterRead(event);
    }
  }

  /** The blocks for the two copies of a commit record, in the order of writing (rule E6). */
  #placesOf(seq: bigint): readonly bigint[] {
    const { term } = this.#config;
    const half = BigInt(halfOf(seq));
    return [recordBlock(this.#use, term, 0) + half, recordBlock(this.#use, term, 1) + half];
  }

  #afterWrite(blocksLeft: readonly bigint[], body: Body): readonly CommitEffect[] {
    const isNamed = this.#seq > 1n;
    if (isNamed || blocksLeft.length === 0) {
      this.#mayHaveSecondCopy = true;
      return this.#writeNext(blocksLeft, body);
    }
    const check = this.#newCheck();
    this.#step = { type: "look", check, blocksLeft, body };
    return this.#afterCheck(check.handle({ type: "start" }));
  }

  #writeNext(blocks: readonly bigint[], body: Body): readonly CommitEffect[] {
    const [block, ...blocksLeft] = blocks;
    if (block === undefined) return this.#startCheck();
    this.#step = { type: "write", block, blocksLeft, body };
    return [this.#writeRecord(block, body)];
  }

  #writeRecord(block: bigint, { payload, address }: Pick<Body, "payload" | "address">): IoEffect {
    const { region, term, rid } = this.#config;
    const record = { term, seq: this.#seq, writer: rid, address, payload, terms: this.#terms };
    const sealed = sealRecord(record, { fsid: region.fsid, block });
    return { type: "write-block", id: this.#nextId(), address: block, block: sealed };
  }

  #signOut(): readonly CommitEffect[] {
    invariant(this.#step.type !== "sign-out", "a server signs out once");
    // No last record is written in two cases. A server that has written no record is unknown to the others. A server
    // whose newest record has no address has already given up its term's slots, which may be in reuse.
    if (this.#newestBody === undefined || this.#newestBody.address === "") return this.#leave();
    if (!this.#mayHaveSecondCopy) return this.#writeFarewell(this.#placesOf(this.#seq).slice(0, 1));
    this.#seq += 1n;
    return this.#writeFarewell(this.#placesOf(this.#seq));
  }

  #writeFarewell([block, ...blocksLeft]: readonly bigint[]): readonly CommitEffect[] {
    if (block === undefined || this.#newestBody === undefined) return this.#leave();
    this.#step = { type: "sign-out", block, blocksLeft };
    return [this.#writeRecord(block, { ...this.#newestBody, address: "" })];
  }

  #leave(): readonly CommitEffect[] {
    this.#step = { type: "over" };
    return [{ type: "signed-out" }];
  }

  #startCheck(): readonly CommitEffect[] {
    const check = this.#newCheck();
    this.#step = { type: "check", check };
    return this.#afterCheck(check.handle({ type: "start" }));
  }

  #newCheck(): Check {
    const { region, term } = this.#config;
    return new Check({ region, term, terms: this.#terms }, this.#nextId);
  }

  #afterRead(event: BlocksRead): readonly CommitEffect[] {
    invariant(this.#step.type === "check" || this.#step.type === "look", "a check was under way");
    return this.#afterCheck(this.#step.check.handle(event));
  }

  #afterCheck(effects: readonly CheckEffect[]): readonly CommitEffect[] {
    return effects.flatMap((effect): readonly CommitEffect[] => {
      switch (effect.type) {
        case "read-blocks":
          return [effect];
        case "confirmed":
          if (this.#step.type === "look") {
            this.#mayHaveSecondCopy = true;
            return this.#writeNext(this.#step.blocksLeft, this.#step.body);
          }
          this.#step = { type: "idle" };
          return [{ type: "committed", seq: this.#seq }];
        case "deposed":
          this.#step = { type: "over" };
          return [effect];
      }
    });
  }

  #fail(cause: unknown): readonly CommitEffect[] {
    invariant(this.#step.type === "write" || this.#step.type === "sign-out", "a record was being written");
    const { block } = this.#step;
    this.#step = { type: "over" };
    const error = new RecordWriteError({ term: this.#config.term, seq: this.#seq, block }, { cause });
    return [{ type: "failed", error }];
  }
}
