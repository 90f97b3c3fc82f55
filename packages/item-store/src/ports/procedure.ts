/*
 * A procedure is a transaction that is sent as a request, and runs at the server (D27 in docs/internals/protocols/served-ranges.md). Every member
 * has the same one. It works on the text items of one lock range.
 */

/** An item with a text key and a text value. */
export interface TextItem {
  readonly key: string;
  readonly value: string;
}

/** The first `limit` items from one key to another. Both bounds are included. */
export interface TextRange {
  readonly from: string;
  readonly to: string;
  readonly limit: number;
}

/** Reads text items. */
export interface TextReads {
  getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]>;
  /**
   * Scans a range. The server detects no conflicts on ranges, so a procedure must first read a key that changes
   * whenever the range does.
   */
  scan(range: TextRange): Promise<readonly TextItem[]>;
}

/** The transaction in which a procedure runs. Reads see its earlier writes. */
export interface ProcedureItems extends TextReads {
  /** The wall clock at the start of the run. */
  readonly nowMs: number;
  put(key: string, value: string, expiresMs?: number): void;
  delete(key: string): void;
  /** Lets the run commit on a full volume, as deletions do. Its writes must not make the data larger. */
  useReserve(): void;
}

/** The result of a run. */
export interface ProcedureResult {
  readonly reply: string;
  /** True if the request may be executed twice. Otherwise the reply is stored with the writes, and should be short. */
  readonly isRepeatable?: boolean;
  /** The caller is woken at the next write to one of these keys. The run has read them. */
  readonly wakeKeys?: readonly string[];
}

/** A stored procedure. It may run several times for one request, so it must have no effects other than its writes. */
export type Procedure = (items: ProcedureItems, request: string) => Promise<ProcedureResult>;

/** A request that a transaction encloses in its commit (D51). */
export interface EnclosedCall {
  /** Any key of the lock range that the request works on. */
  readonly key: string;
  readonly request: string;
}

/**
 * Executes the enclosed requests of one commit for one dataset, in their order. It does not scan. If it resolves with false, nothing is
 * committed.
 */
export type EnclosedProcedure = (items: ProcedureItems, requests: readonly string[]) => Promise<boolean>;
