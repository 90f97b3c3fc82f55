/* A member's part in the server's account of space. */
import {
  cancellable,
  checkBoolean,
  checkLive,
  checkSignal,
  Mutex,
  type OptionChecks,
  optionsOf,
} from "@holdfast/environment/internal";
import type { DatasetCallOptions } from "@holdfast/item-store";
import type { ItemStore } from "@holdfast/sharing";
import {
  Command,
  EMPTY_BODY,
  OperationRefusedError,
  Refusal,
  type Respond,
  SpacePart,
  SpaceRequest,
  VolumeSpace,
} from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

const WHAT = "measuring the space";

/** Options of `space`. */
export interface SpaceOptions extends DatasetCallOptions {
  /** Counts every row instead of sampling large datasets. This takes longer than scanning those datasets. Default: false. */
  readonly exact?: boolean | undefined;
}

const SPACE_OPTIONS: OptionChecks<SpaceOptions> = {
  exact: checkBoolean,
  signal: checkSignal,
};

/** The checked options of `space`. @throws {@link CancelledError} when the signal has aborted. */
export function spaceOptionsOf(given: SpaceOptions | undefined): SpaceOptions {
  const options = optionsOf(given, SPACE_OPTIONS);
  checkLive(options.signal, WHAT);
  return options;
}

/**
 * Flushes the journal for an account of space. If that fails, the account marks its figures as estimates, and the store tells its writers
 * why.
 */
export function answerWriteOut(store: ItemStore | undefined, respond: Respond): void {
  Promise.resolve(store?.flush()).then(
    () => respond(0, EMPTY_BODY),
    () => respond(Refusal.busy, EMPTY_BODY),
  );
}

/** Fetches accounts of space one at a time, because the server keeps only one for each member. */
export class SpaceReader {
  readonly #link: Pick<ServerLink, "request">;
  readonly #mutex: Mutex = new Mutex();

  constructor(link: Pick<ServerLink, "request">) {
    this.#link = link;
  }

  async read(options?: SpaceOptions): Promise<VolumeSpace> {
    const { signal, exact = false } = spaceOptionsOf(options);
    const fetched = this.#mutex.run(async () => {
      checkLive(signal, WHAT);
      try {
        for (;;) {
          const bytes = await this.#gather({ exact, signal }).catch(unlessDropped);
          if (bytes !== undefined) return VolumeSpace.decode(bytes);
        }
      } finally {
        if (signal?.aborted === true) await this.#link.request(Command.dropSpace, EMPTY_BODY);
      }
    });
    return await cancellable(fetched, signal, WHAT);
  }

  /** Fetches all parts of an account. Undefined if the server changed between two parts. */
  async #gather({ exact: isExact = false, signal }: SpaceOptions): Promise<Uint8Array | undefined> {
    let whole: Uint8Array | undefined;
    for (let offset = 0; whole === undefined || offset < whole.length;) {
      const { lengthBytes, bytes } = SpacePart.decode(
        await this.#link.request(Command.space, SpaceRequest.encode({ offset, isExact }), signal),
      );
      if (bytes.length === 0) return undefined;
      whole ??= new Uint8Array(lengthBytes);
      whole.set(bytes, offset);
      offset += bytes.length;
    }
    return whole;
  }
}

/** The server drops the account of a member that leaves or is evicted. The next request then fails with that cause. */
function unlessDropped(error: unknown): undefined {
  if (!(error instanceof OperationRefusedError) || error.facts.refusal !== Refusal.busy) throw error;
}
