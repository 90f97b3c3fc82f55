/*
 * The streams that a member receives from other volumes (docs/internals/protocols/snapshots.md).
 */
import {
  BLOCK_BYTES,
  checkFields,
  checkLive,
  checkSignal,
  integerIn,
  type OptionChecks,
  optionsOf,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { checkDatasetName, checkGuid, checkSnapshotName, userKeyBytes } from "@holdfast/item-store/internal";
import {
  BeginStreamRequest,
  DiscardRequest,
  EMPTY_BODY,
  PARTIALS_PER_MESSAGE,
  PartialsReply,
  PartialsRequest,
  ReceiveCommand,
  ReceiveState,
  TokenEpochReply,
} from "@holdfast/volume/internal";
import { explained } from "./errors.ts";
import type { ReceivePorts } from "./sorted-run-session.ts";
import { StreamReceiver } from "./stream-receiver.ts";
import type { PartialStream, ReceiveOptions, Receiver } from "@holdfast/volume-endpoint/internal";

const SNAPSHOT_FIELDS: OptionChecks<ReceiveOptions["to"]> = {
  name: (name, value) => checkSnapshotName(name, value as string), // it checks the type too
  guid: checkGuid,
  createdMs: integerIn(0, Number.MAX_SAFE_INTEGER),
};

const RECEIVE_OPTIONS: OptionChecks<ReceiveOptions> = {
  fromGuid: checkGuid,
  to: (name, value) => checkFields(name, value, SNAPSHOT_FIELDS),
  signal: checkSignal,
};

/** Begins, lists and discards streams. */
export class Receiving {
  readonly #ports: ReceivePorts;

  constructor(ports: ReceivePorts) {
    this.#ports = ports;
  }

  /**
   * Begins receiving a stream into a dataset. An unfinished stream between the same snapshots is resumed, any other is replaced. Older sessions end.
   *
   * @throws {@link ReceiveError} `ERR_HOLDFAST_RECEIVE_DIVERGED` when the dataset does not match the base of the stream.
   */
  async begin(name: string, given: ReceiveOptions): Promise<Receiver> {
    checkDatasetName("name", name);
    const options = optionsOf(given, RECEIVE_OPTIONS);
    const { fromGuid, to, signal } = options;
    RECEIVE_OPTIONS.to("to", to);
    const { name: snapshot, guid, createdMs } = to;
    const call = { source: name, target: name, snapshot, signal, what: "the receive" };
    checkLive(signal, call.what);
    const ask = (): Promise<Uint8Array> =>
      this.#ports.link.operation(
        ReceiveCommand.beginStream,
        (operation) => BeginStreamRequest.encode({ ...operation, name, fromGuid, snapshot, guid, createdMs }),
        signal,
      );
    return new StreamReceiver(
      this.#ports,
      ReceiveState.decode(await explained(this.#ports.directory.withTree(ask, signal), call)),
      call,
    );
  }

  /** The unfinished streams of all datasets. */
  async partials(options?: SignalOptions): Promise<readonly PartialStream[]> {
    const signal = signalOf(options);
    checkLive(signal, "listing the streams");
    return await listPartials((from) =>
      this.#ports.link.request(ReceiveCommand.partials, PartialsRequest.encode({ from }), signal),
    );
  }

  /** Returns this volume's token epoch. When this volume sends a stream, pass the epoch to the receiver's `accept`. */
  async tokenEpoch(options?: SignalOptions): Promise<bigint> {
    const signal = signalOf(options);
    checkLive(signal, "reading the epoch of tokens");
    const reply = await this.#ports.link.request(ReceiveCommand.tokenEpoch, EMPTY_BODY, signal);
    return TokenEpochReply.decode(reply).tokenEpoch;
  }

  /** Discards a dataset's unfinished stream, if there is one, and frees its space. */
  async discard(name: string, options?: SignalOptions): Promise<void> {
    checkDatasetName("name", name);
    const signal = signalOf(options);
    checkLive(signal, "discarding the stream");
    const ask = (): Promise<Uint8Array> =>
      this.#ports.link.operation(
        ReceiveCommand.discard,
        (operation) => DiscardRequest.encode({ ...operation, session: undefined, name }),
        signal,
      );
    await explained(this.#ports.directory.withTree(ask, signal), {
      source: name,
      target: name,
      snapshot: "",
    });
  }
}

/** Collects the streams that can be resumed, from a server or from a volume at rest. */
export async function listPartials(
  ask: (from: bigint) => Promise<Uint8Array>,
): Promise<readonly PartialStream[]> {
  const all: PartialStream[] = [];
  for (;;) {
    const from = (all.at(-1)?.dataset ?? 0n) + 1n;
    const { partials } = PartialsReply.decode(await ask(from));
    for (const { dataset, fromGuid, guid, after, stagedBlocks } of partials)
      all.push({
        dataset,
        fromGuid,
        toGuid: guid,
        after: after && userKeyBytes(after),
        sizeBytes: stagedBlocks * BLOCK_BYTES,
      });
    if (partials.length < PARTIALS_PER_MESSAGE) return all;
  }
}
