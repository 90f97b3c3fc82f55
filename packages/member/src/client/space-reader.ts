/* Fetches the server's account of space, part by part. */
import {
  CancelledError,
  checkLive,
  checkOptions,
  checkSignal,
  Mutex,
  unlessAborted,
} from "@holdfast/environment";
import type { DatasetCallOptions } from "@holdfast/item-store";
import { Command, SpacePart, SpaceRequest, VolumeSpace } from "@holdfast/volume";
import type { ServerLink } from "./server-link.ts";

const WHAT = "measuring the space";

/** The server keeps one account for each member. So fetches take turns, and one that has begun ends even if its caller has left. */
export class SpaceReader {
  readonly #link: Pick<ServerLink, "request">;
  readonly #turn: Mutex = new Mutex();

  constructor(link: Pick<ServerLink, "request">) {
    this.#link = link;
  }

  async read(options: DatasetCallOptions = {}): Promise<VolumeSpace> {
    checkOptions<DatasetCallOptions>("options", options, { signal: checkSignal });
    const { signal } = options;
    const fetched = this.#turn.run(async () => {
      for (;;) {
        checkLive(signal, WHAT);
        const bytes = await this.#fetch();
        if (bytes !== undefined) return VolumeSpace.decode(bytes);
      }
    });
    return await unlessAborted(fetched, signal, () => new CancelledError(WHAT, { cause: signal?.reason }));
  }

  /** Undefined if the server changed between two parts. */
  async #fetch(): Promise<Uint8Array | undefined> {
    let whole: Uint8Array | undefined;
    for (let offset = 0; whole === undefined || offset < whole.length;) {
      const { lengthBytes, bytes } = SpacePart.decode(
        await this.#link.request(Command.space, SpaceRequest.encode({ offset })),
      );
      if (bytes.length === 0) return undefined;
      whole ??= new Uint8Array(lengthBytes);
      whole.set(bytes, offset);
      offset += bytes.length;
    }
    return whole;
  }
}
