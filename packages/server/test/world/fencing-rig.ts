/* Fencing at one server over a volume in memory. The test plays its members, their processes and the fence agent. */
import { processOf, type TestAgent, type TestProcesses } from "@holdfast/memory-ports";
import { type MemberSockets, SILENT_LOGGER } from "@holdfast/environment";
import { Evictions, Fencing } from "../../src/internal.ts";
import type { ProcessRecord } from "@holdfast/volume";
import { auditBlocks } from "./block-audit.ts";
import { ServerRig } from "./server-rig.ts";
import { ServerWorld } from "./server-world.ts";

/** Optional ports of a fencing test. */
export interface FencingRigOptions {
  readonly processes?: TestProcesses;
  readonly sockets?: MemberSockets;
  readonly agent?: TestAgent;
}

/** A server with its own member, evictions and fencing. */
export class FencingRig {
  readonly server: ServerRig;
  readonly evictions: Evictions;
  readonly fencing: Fencing;
  readonly fatal: unknown[] = [];

  private constructor(server: ServerRig, rid: bigint, { processes, agent, sockets }: FencingRigOptions) {
    this.server = server;
    const { device, fsid, clock } = server.world;
    const { committer, leadership } = server.server;
    const onFatal = (error: unknown): void => {
      this.fatal.push(error);
    };
    this.fencing = new Fencing({
      onLooked: () => {},
      name: `m${rid}`,
      process: processOf(Number(rid)),
      processes,
      agent,
      sockets,
      clock,
      committer,
      onFatal,
      log: server.log,
    });
    this.evictions = new Evictions({
      device,
      fsid,
      rid,
      term: leadership.term,
      clock,
      committer,
      ownMember: Promise.resolve(),
      onDone: (member) => this.fencing.look(member),
      onFatal,
      log: SILENT_LOGGER,
    });
  }

  static async start(world?: ServerWorld, rid = 1n, options: FencingRigOptions = {}): Promise<FencingRig> {
    const server = await ServerRig.start(world ?? (await ServerWorld.format()), rid);
    await server.join(rid, processOf(Number(rid)));
    return new FencingRig(server, rid, options);
  }

  get world(): ServerWorld {
    return this.server.world;
  }

  /** Blocks in quarantine. */
  get quarantined(): number {
    return this.server.server.committer.committed.quarantine.blocks;
  }

  /** A member joins, takes blocks, dies, and is evicted. */
  async loses(rid: bigint, process: ProcessRecord = processOf(Number(rid)), blocks = 100): Promise<void> {
    await this.server.join(rid, process);
    await this.server.take(rid, blocks);
    await this.evict(rid);
  }

  async evict(rid: bigint): Promise<void> {
    await this.evictions.mark(rid);
    await this.evictions.finish(rid);
  }

  /** Advances the clock and lets pending work finish. */
  async pass(ms = 1): Promise<void> {
    await this.world.clock.advance(ms);
  }

  /** What is wrong with the blocks. */
  audit(): Promise<readonly string[]> {
    return auditBlocks(this.world, this.server.server);
  }
}
