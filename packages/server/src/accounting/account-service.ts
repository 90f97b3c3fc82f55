/* Answers `volume.space()`. */
import { makeAborter, Mutex } from "@holdfast/environment";
import {
  Command,
  EMPTY_BODY,
  SPACE_PART_BYTES,
  SpacePart,
  SpaceRequest,
  VolumeSpace,
} from "@holdfast/volume";
import { checkCarriedOver } from "../datasets/carry-over.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { accountFor } from "./account.ts";

/** Makes one account at a time, and keeps it until its member has fetched the last part. */
export class AccountService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.space, (rid, body) => this.#part(rid, SpaceRequest.decode(body))],
  ]);
  readonly #context: ServiceContext;
  readonly #turn: Mutex = new Mutex();
  readonly #accounts: Map<bigint, Promise<Uint8Array>> = new Map();
  readonly #reign = makeAborter();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  memberGone(rid: bigint): void {
    this.#accounts.delete(rid);
  }

  close(error: unknown): void {
    this.#reign.abort(error);
  }

  async #part(rid: bigint, { offset }: SpaceRequest): Promise<Uint8Array> {
    if (offset === 0)
      this.#accounts.set(
        rid,
        this.#turn.run(() => this.#account()),
      );
    const whole = (await this.#accounts.get(rid)) ?? EMPTY_BODY;
    const end = offset + SPACE_PART_BYTES;
    if (end >= whole.length) this.#accounts.delete(rid);
    return SpacePart.encode({ lengthBytes: whole.length, bytes: whole.subarray(offset, end) });
  }

  async #account(): Promise<Uint8Array> {
    const { device, fsid, committer, compactor, clock } = this.#context;
    const { signal } = this.#reign;
    const pause = async (): Promise<void> => {
      await clock.yield();
      if (signal.aborted) throw signal.reason;
    };
    checkCarriedOver(committer.committed);
    await compactor.loadManifest();
    return VolumeSpace.encode(
      await accountFor({ device, fsid, pause, read: (look) => committer.read(look) }),
    );
  }
}
