/* Two stores: the host executes all calls on the range of "k", and the guest follows its feed. No timer fires. */
import { invariant, makeAborter, SILENT_LOGGER } from "@holdfast/environment/internal";
import { ManualClock, MemorySharedFiles, settle } from "@holdfast/memory-ports";
import {
  type FollowPorts,
  type ItemStoreServer,
  lockRangeOf,
  type OperationExecutor,
} from "@holdfast/item-store/internal";
import { fromText, key, type Member, openMember, Server, text } from "./world.ts";

/** The size of the ring. */
export const FEED_BYTES = 4096;

const CALLER = {
  rid: 2n,
  term: 1n,
  signal: makeAborter().signal,
  onError: () => {},
  confirmReign: async () => {},
};

/** How the guest reads the feed. */
export type Way = "file" | "request";

/** A host and its follower. */
export class FollowingRig {
  readonly server: Server = new Server(4 * 1024 * 1024);
  readonly files: MemorySharedFiles = new MemorySharedFiles();
  readonly host: Member;
  readonly guest: Member;
  #route: Way | "shipped" = "file";

  private constructor(way: Way) {
    const executor = Promise.withResolvers<OperationExecutor>();
    const feed = executor.promise.then((offered) => {
      invariant(offered.feed !== undefined, "a store offers its feed");
      return offered.feed;
    });
    const server: ItemStoreServer = {
      acquireUnlessServed: () => Promise.resolve(undefined),
      isServedHere: () => false,
      offer: (offered) => executor.resolve(offered),
      operate: async (request) => {
        this.#route = "shipped";
        const result = await (await executor.promise).execute(request, CALLER, request);
        return { ...result, served: [lockRangeOf(key("k")).start], parts: [] };
      },
    };
    const following: FollowPorts = {
      files: way === "file" ? this.files : undefined,
      log: SILENT_LOGGER,
      isServing: () => false,
      follow: async (request) => (await feed).follow(CALLER.rid, request),
      look: async (request) => {
        this.#route = "request";
        return (await feed).look(request);
      },
      unfollow: async () => (await feed).unfollow(CALLER.rid),
    };
    const ports = { server, following, clock: new ManualClock() };
    this.host = openMember(this.server, 1n, {
      feedBytes: FEED_BYTES,
      ports: { ...ports, following: { ...following, isServing: () => true } },
    });
    this.guest = openMember(this.server, CALLER.rid, { ports });
  }

  /** "k" is "old", and the guest has read it often enough to follow. */
  static async start(way: Way): Promise<FollowingRig> {
    const rig = new FollowingRig(way);
    await rig.put("old");
    for (let count = 0; count < 100; count += 1) {
      if ((await rig.read()).route === way) return rig;
      await settle();
    }
    throw new Error("the guest does not follow");
  }

  /** Writes "k", or deletes it. */
  put(value: string | undefined, { store }: Member = this.host): Promise<void> {
    return store.transact([{ key: key("k"), value: value === undefined ? undefined : text(value) }]);
  }

  /** The value of "k" at the guest, and the last kind of message that the read has needed. */
  async read(): Promise<{ readonly value: string | undefined; readonly route: Way | "shipped" }> {
    this.#route = "file";
    const value = fromText(await this.guest.store.get(key("k")));
    return { value, route: this.#route };
  }
}
