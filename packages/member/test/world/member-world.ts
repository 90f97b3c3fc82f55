/*
 * Whole members of one volume in one process: a device and a network in memory, and a clock that the test moves.
 */
import {
  type BlockDevice,
  type Cryptography,
  MIB,
  type Transport,
  utf8,
} from "@holdfast/environment/internal";
import { DeviceImage, ManualClock, MemoryNetwork, SeededRandom, MemoryDevice } from "@holdfast/memory-ports";
import { createHash, createHmac } from "node:crypto";
import { formatVolume } from "@holdfast/volume/internal";
import { type Member, openMember, type OpenMemberOptions } from "../../src/internal.ts";
import type { EventLoop } from "./event-loop.ts";
import { Host } from "./host.ts";

/** A member and the process it lives in. */
export interface TestMember {
  readonly member: Member;
  readonly host: Host;
  /** Why the membership ended by itself. */
  readonly losses: Error[];
}

/** What a test wants otherwise; without a listening address the member does not vote. */
export type TestOptions = Partial<Omit<OpenMemberOptions, "listenAddress">> & {
  readonly listenAddress?: string | undefined;
  /** Its event loop, if it is to be blocked. */
  readonly loop?: EventLoop;
  /** Wraps the device of its process, each request of which takes a turn. */
  readonly wrapDevice?: (device: BlockDevice) => BlockDevice;
  /** The network as its host sees it. */
  readonly network?: Transport;
};

export const cryptography: Cryptography = {
  sha256: () => createHash("sha256"),
  hmacSha256: (key, message) => createHmac("sha256", key).update(message).digest(),
};

/** Virtual time in which everything that is waited for here must come. */
const PATIENCE_MS = 60_000;

const STEP_MS = 5;

/** More than any test uses; formatting more takes longer. */
const TERMS_MAX = 16;

/** What the volume is to be like. */
export interface WorldOptions {
  readonly sizeBytes?: number;
  readonly votes?: number;
  readonly termsMax?: number;
}

/** One volume and whoever opens it. */
export class MemberWorld {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork(this.clock);
  readonly device: MemoryDevice;
  readonly random: SeededRandom = new SeededRandom(7);
  #hostCount = 0;

  private constructor(sizeBytes: number) {
    this.device = new MemoryDevice(sizeBytes);
  }

  static async format({
    sizeBytes = 64 * MIB,
    votes = 1,
    termsMax = TERMS_MAX,
  }: WorldOptions = {}): Promise<MemberWorld> {
    const world = new MemberWorld(sizeBytes);
    await formatVolume(world.device, { label: "test", votes, termsMax }, world.random);
    return world;
  }

  /** A world whose device holds what somebody made elsewhere. */
  static of(image: DeviceImage | Uint8Array): MemberWorld {
    const world = new MemberWorld(0);
    world.device.bytes = (image instanceof DeviceImage ? image : new DeviceImage(image)).copy();
    return world;
  }

  /** Opens a member in a process of its own; it votes. */
  async open(options: TestOptions = {}): Promise<TestMember> {
    const { host, opening, losses } = this.begin(options);
    return { member: await this.finish(opening), host, losses };
  }

  /** The same, without waiting for it. */
  begin(options: TestOptions = {}): {
    readonly host: Host;
    readonly opening: Promise<Member>;
    readonly losses: Error[];
  } {
    this.#hostCount += 1;
    const { clock, random } = this;
    const losses: Error[] = [];
    const {
      device,
      listenAddress,
      loop,
      wrapDevice,
      network = this.network,
      ...others
    } = {
      device: this.device,
      listenAddress: `memory:${this.#hostCount}`,
      ...options,
    };
    const ports = { device, clock, transport: network };
    const host = new Host(loop?.gate(ports) ?? ports);
    const opening = openMember({
      device: wrapDevice?.(host.device) ?? host.device,
      clock: host.clock,
      transport: host.transport,
      log: host.log,
      random,
      cryptography,
      ...(listenAddress === undefined ? {} : { listenAddress }),
      name: `host-${this.#hostCount}`,
      onLost: (error) => losses.push(error),
      ...others,
    });
    opening.catch(() => {});
    return { host, opening, losses };
  }

  /** Moves time until the promise has settled. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    const state = { isSettled: false };
    const settled = (): void => {
      state.isSettled = true;
    };
    promise.then(settled, settled);
    const until = this.clock.now() + PATIENCE_MS;
    while (!state.isSettled) {
      if (this.clock.now() > until) throw new Error(`nothing came in ${PATIENCE_MS} ms of virtual time`);
      await this.clock.advance(STEP_MS);
    }
    return await promise;
  }

  /** Moves time until the condition holds. */
  async until(condition: () => boolean): Promise<void> {
    const until = this.clock.now() + PATIENCE_MS;
    while (!condition()) {
      if (this.clock.now() > until)
        throw new Error(`it did not come true in ${PATIENCE_MS} ms of virtual time`);
      await this.clock.advance(STEP_MS);
    }
  }

  /** Closes members one after another. */
  async close(...members: readonly TestMember[]): Promise<void> {
    for (const { member } of members) await this.finish(member.close());
  }
}

/** The text of a value. */
export function textOf(value: Uint8Array | undefined): string | undefined {
  return value === undefined ? undefined : utf8.decode(value);
}
