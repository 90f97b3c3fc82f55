/*
 * Keeps a handle of `open` to the encoding of its dataset. The first write records the encoding before its commit. Opening proves nothing:
 * every program opens `main`, also one that only takes locks and leaves the items to scripts.
 */
import { HoldfastError } from "@holdfast/environment";
import type { DatasetIdentity, DatasetPort } from "@holdfast/item-store/internal";
import { MemberItems } from "@holdfast/datasets/internal";
import {
  ENCODING_PROPERTY,
  EncodingRecord,
  HandleEncoding,
  type RecordedEncoding,
  TOLD_TEXT,
  type ValueEncoding,
  VALUES_PROPERTY,
} from "@holdfast/values";
import type { Lasting } from "@holdfast/volume-node";
import type { Scope } from "../handle/scope.ts";

interface Parts {
  readonly scope: Scope;
  readonly dataset: Lasting<DatasetPort>;
  readonly identity: DatasetIdentity;
}

/** The encoding of one handle. */
export class DatasetEncoding<T = unknown> {
  readonly codec: HandleEncoding<T>;
  readonly #parts: Parts;
  /** The encoding that commands are to learn. Undefined if they know it, or cannot check it. */
  readonly #forCommands: RecordedEncoding | undefined;
  #isTelling = false;

  /** @param user - The user properties of the dataset. */
  constructor(parts: Parts, named: ValueEncoding<T> | undefined, user: Readonly<Record<string, string>>) {
    const { scope, identity } = parts;
    const { found } = scope.shared;
    const record = new EncodingRecord(identity.name, user);
    this.#parts = parts;
    this.codec = new HandleEncoding(named, record, { location: found.url, format: scope.shared });
    const own = named === "structured" ? "json" : (named ?? record.family ?? "json");
    const isDue = found.free === undefined && !scope.isReadOnly && !(ENCODING_PROPERTY in user);
    this.#forCommands = isDue && (own === "json" || own === "text") ? own : undefined;
  }

  /** Makes the first value that is found through `dataset` wait for a new look at the record, which another process may have set. */
  guard(dataset: DatasetPort): DatasetPort {
    const { record } = this.codec;
    if (record.isUnsettled) dataset.valueGate = record.gateOf(new MemberItems(dataset));
    return dataset;
  }

  /** For a write that began while the handle was guessing. Undefined if it may be committed. Otherwise it resolves when it may. */
  beforeCommit(signal: AbortSignal | undefined): Promise<void> | undefined {
    if (!this.codec.isUnconfirmed) return undefined;
    const { scope, dataset } = this.#parts;
    const confirm = (items: DatasetPort): Promise<void> => this.codec.confirm(new MemberItems(items), signal);
    return scope.shared.recording.run(() => scope.shared.change(dataset, confirm, signal));
  }

  /** Tells commands the encoding, in the background. Only the first call does anything. */
  tellCommands(): void {
    if (this.#isTelling || this.#forCommands === undefined || this.#parts.scope.isClosed) return;
    this.#isTelling = true;
    void this.#tell(this.#forCommands);
  }

  async #tell(encoding: RecordedEncoding): Promise<void> {
    const { scope, dataset } = this.#parts;
    const recordIfNew = async (port: DatasetPort): Promise<void> => {
      const items = new MemberItems(port);
      const { user, isReceiving } = await items.info(undefined);
      if (ENCODING_PROPERTY in user || isReceiving || (user[VALUES_PROPERTY] ?? encoding) !== encoding)
        return;
      await items.setProperties(
        { user: { [ENCODING_PROPERTY]: encoding === "text" ? TOLD_TEXT : encoding } },
        undefined,
      );
    };
    try {
      await scope.call(() => dataset.repeat(recordIfNew, undefined));
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      // The program's own call does not depend on this property, and the next handle tries again.
      const facts = { event: "dataset.encoding-unrecorded", err: error };
      scope.shared.member.log?.info(facts, "commands do not know the encoding of this dataset yet");
    }
  }
}
