/*
 * Recovers the blocks of former members (docs/hosts/fencing.md).
 *
 *   1. The server looks for evidence of death: the process has exited on this host, or the fence agent or an operator confirms it. Only
 *      requests that need the blocks wait for this. A search without a result is repeated at growing intervals.
 *   2. It commits the evidence.
 *   3. It releases the owner's quarantined blocks, then removes the owner's record with the evidence.
 *
 * Each owner has at most one search and one release at a time. If the server ends midway, its successor finds the owner's record and
 * continues from the committed state.
 */
import {
  defer,
  doublingPause,
  type Fence,
  type FenceAgent,
  type FenceAnswer,
  type FenceTarget,
  hexId,
  type MemberSockets,
  Mutex,
} from "@holdfast/environment/internal";
import {
  canJudge,
  type DrainNotice,
  isProvenGone,
  type Evidence,
  type EvidenceKind,
  type OwnerRecord,
  wallTime,
} from "@holdfast/volume/internal";
import { Deadlines } from "../deadlines.ts";
import { hasGrowingTree, NOBODY, type VolumeTrees } from "../../commits/volume-trees.ts";
import { type HostMatesOptions, lookAtHost } from "./host-mates.ts";
import { livesHere } from "./lives-here.ts";
import { packNodes } from "./node-packing.ts";
import { type ReleaseStep, releaseSome } from "./release.ts";
import type { CoreContext } from "../../core-context.ts";

/** Options of {@link Fencing}. */
export interface FencingOptions extends Pick<
  CoreContext,
  "process" | "processes" | "clock" | "committer" | "onFatal" | "log"
> {
  /** The server's own member. */
  readonly own?: bigint;
  /** Display name of the server's own member. */
  readonly name: string;
  readonly agent: FenceAgent | undefined;
  readonly sockets: MemberSockets | undefined;
  /** Tells which members are alive. Without a roster, only the server counts as alive. */
  readonly roster?: NonNullable<HostMatesOptions["roster"]>;
  /** Called after each attempt to release an owner's blocks, or nodes of the objects tree. */
  readonly onLooked: () => void;
  /** Called when no evidence was found of an owner's death, unless its process lives on this host. */
  readonly onUnconfirmed?: () => void;
}

/** First pause before a search for evidence is repeated. */
const RETRY_MS = 500;

/** Longest pause when the search runs a fence agent. */
const AGENT_RETRY_MAX_MS = 300_000;

/** Longest pause when the search only inspects a process. */
const PROCESS_RETRY_MAX_MS = 10_000;

/**
 * Default grace period of a former server that never joined. Hosts that start together depose each other, so its host is probably healthy,
 * and is about to join.
 */
const OPENING_GRACE_MS = 30_000;

/** The status text for an owner whose host the agent must not cut off. */
const INHABITED_PROBLEM = "not run, because a member lives on that host";

/** The most agents that run at a time. Each is a separate process that may take half a minute. */
const AGENTS_MAX = 4;

/** A sweep walks the branches of all trees, so it waits until this many nodes outside the server's grants were dropped. */
const SWEEP_AFTER_NODES = 64;

/** The walk takes longer in large trees, so a sweep also waits until 1/n of the retained nodes are dropped. */
const SWEEP_AFTER_SHARE = 64;

/** Looks for evidence and releases blocks. */
export class Fencing {
  readonly #options: FencingOptions;
  /** Owners whose evidence is being looked for. */
  readonly #searching: Set<bigint> = new Set();
  /** Searches without a result, by owner. */
  readonly #attempts: Map<bigint, number> = new Map();
  /** The agent's latest reason for not confirming, by owner. */
  readonly #problems: Map<bigint, { readonly text: string; readonly isFailure: boolean }> = new Map();
  /** When the agent may first be asked, by owner. A former server that joins and is evicted gets another `sinceMs`. */
  readonly #graceEnds: Map<bigint, { readonly sinceMs: bigint; readonly endMs: number }> = new Map();
  /** The owners whose last search found no evidence. `#living` has those whose process is alive on this host, `#unconfirmed` the others. */
  readonly #living: Set<bigint> = new Set();
  readonly #unconfirmed: Set<bigint> = new Set();
  readonly #retries: Deadlines;
  readonly #releasing: Mutex = new Mutex();
  /** Agents at work. */
  readonly #agents: Set<Fence> = new Set();
  #isClosed = false;
  #sweeping: Promise<void> | undefined;
  /** The number of releases that are running or queued. */
  #releaseCount = 0;
  /** Drain notices whose blocks are being released. */
  #noticeCount = 0;

  constructor(options: FencingOptions) {
    this.#options = options;
    this.#retries = new Deadlines(options.clock, (rid) => this.look(rid));
  }

  /** True while a search for evidence, or the release after it, is running. */
  get isLooking(): boolean {
    return this.#searching.size > 0 || this.#noticeCount > 0;
  }

  /** True if the end of some owner is not confirmed, and its process is not known to live. */
  get hasUnconfirmed(): boolean {
    return this.#unconfirmed.size > 0;
  }

  /** True if there are owners without evidence, and all their processes live on this host. */
  get hasOnlyLiving(): boolean {
    return this.#living.size > 0 && !this.hasUnconfirmed;
  }

  /** The sweep of retained nodes that is under way. */
  get sweeping(): Promise<void> | undefined {
    return this.#sweeping;
  }

  /** Resumes the work of former servers: searches evidence for each owner, and sweeps the retained nodes. */
  async open(): Promise<void> {
    await this.#whileOpen(async () => {
      const owners = await this.#options.committer.read((trees) => trees.members.owners());
      for (const rid of owners.keys()) this.look(rid);
      await this.#sweep();
      await this.#tidy();
    });
  }

  /** Starts a background search for evidence that a former member is dead. */
  look(rid: bigint): void {
    if (!this.#searching.has(rid) && !this.#isClosed) this.#inBackground(this.#search(rid));
  }

  /** Commits evidence unless some exists, and releases the owner's blocks unless it is still a member. False if `rid` is not an owner. */
  async confirm(rid: bigint, evidence: Evidence): Promise<boolean> {
    const { committer, log } = this.#options;
    const owner = await committer.mutate(async (trees) => {
      const known = await trees.members.owner(rid);
      if (known?.evidence.kind === "none") await trees.members.putOwner(rid, { ...known, evidence });
      return known;
    });
    if (owner === undefined) return false;
    if (owner.evidence.kind === "none") {
      log.info({ event: "member.confirmed-dead", rid, ...evidence }, "a member will never write again");
    }
    await this.#release(rid);
    return true;
  }

  /** Releases the blocks that a notice covers. If an ended member's notice lists no doubtful block, it also counts as evidence of death. */
  async takeNotice(notice: DrainNotice): Promise<void> {
    const isEvidence = notice.belowTerm === undefined && notice.doubtful.length === 0;
    this.#noticeCount += 1;
    using _ = defer(() => {
      this.#noticeCount -= 1;
      this.#options.onLooked();
    });
    await (isEvidence ? this.confirm(notice.rid, this.evidence("farewell")) : this.#releaseDrained(notice));
  }

  /** Evidence of a kind, as of now. */
  evidence(kind: EvidenceKind, by: string = this.#options.name): Evidence {
    return { kind, by, atMs: wallTime(this.#options.clock.wallMs()) };
  }

  /** The agent's latest reason for not confirming an owner's death. Empty if it confirmed or was not asked. */
  problemOf(rid: bigint): string {
    const text = this.#problems.get(rid)?.text ?? "";
    // Truncation may split a surrogate pair, which a status cannot encode.
    return text.slice(0, PROBLEM_LENGTH_MAX).toWellFormed();
  }

  /** True if {@link problemOf} reports a failure of the agent, rather than a living host that was spared. */
  hasFailed(rid: bigint): boolean {
    return this.#problems.get(rid)?.isFailure === true;
  }

  /** Called after each commit, with the number of nodes that trees have dropped outside this server's grants. */
  recorded(droppedNodes: number): void {
    if (this.#isSweepDue(droppedNodes) && this.#sweeping === undefined && !this.#isClosed)
      this.#inBackground(this.#sweep());
  }

  /** Stops searching and cancels the running agents. */
  close(): void {
    this.#isClosed = true;
    this.#retries.close();
    for (const { cancel } of this.#agents) cancel();
  }

  async #search(rid: bigint): Promise<void> {
    this.#searching.add(rid);
    using _ = defer(() => {
      this.#searching.delete(rid);
      this.#options.onLooked();
    });
    const owner = await this.#options.committer.read(async (trees) =>
      (await trees.members.get(rid)) === undefined ? trees.members.owner(rid) : undefined,
    );
    // For a member under eviction, the search starts when the eviction is complete.
    if (owner === undefined || this.#isClosed) return this.#forget(rid);
    if (owner.evidence.kind !== "none") return await this.#release(rid);
    // A server outlives the farewell of its own member. An agent would switch off this very process.
    if (rid === this.#options.own) return;
    const kind = await this.#find(rid, owner);
    const lives = kind === "none" && (await livesHere(this.#options, { rid, process: owner.process }));
    if (this.#isClosed) return;
    if (kind === "none") this.#searchLater(rid, owner, lives);
    else if (kind === "early")
      this.#retries.arm(rid, Math.min(this.#graceLeftMs(rid, owner), PROCESS_RETRY_MAX_MS));
    else if (kind === "busy") this.#retries.arm(rid, RETRY_MS);
    else await this.confirm(rid, this.evidence(kind));
  }

  async #find(rid: bigint, owner: OwnerRecord): Promise<EvidenceKind | "busy" | "early"> {
    const { processes, process, agent } = this.#options;
    if (await isProvenGone(processes, process, { rid, process: owner.process })) return "process";
    if (agent === undefined || this.#isClosed) return "none";
    if (this.#graceLeftMs(rid, owner) > 0) return "early";
    // The agent was not asked, so this is not a failed attempt: retry soon.
    if (this.#agents.size === AGENTS_MAX) return "busy";
    const found = await this.#options.committer.read(({ members }) =>
      lookAtHost(members, { rid, process: owner.process }, { ...this.#options, agent }),
    );
    if (found.type === "inhabited") return this.#spareHost(rid, owner, INHABITED_PROBLEM);
    if (found.type === "undecided" || this.#agents.size === AGENTS_MAX || this.#isClosed) return "busy";
    const target = {
      rid,
      address: owner.address,
      process: owner.process,
      ...found.host,
      reason: FENCE_REASON,
    };
    const { rid: named, isConfirmed, isSpared, detail } = await this.#ask(agent, target);
    if (isConfirmed && named === rid) return "agent";
    if (isSpared === true) return this.#spareHost(rid, owner, detail);
    const problem = isConfirmed ? `it answered for ${hexId(named)}` : detail;
    this.#problems.set(rid, { text: problem, isFailure: true });
    if (!this.#isClosed)
      this.#options.log.warn(
        { event: "fence.not-confirmed", rid, reason: problem },
        "the fence agent did not confirm a member's end: its blocks stay in quarantine",
      );
    return "none";
  }

  /**
   * The grace period begins with the eviction, so that it also ends while servers keep changing. A wall clock that is behind the former
   * server's cannot lengthen it. A server that never joined has no time of eviction, so each server counts from its first look.
   */
  #graceLeftMs(rid: bigint, { sinceMs, name }: OwnerRecord): number {
    const { clock, agent } = this.#options;
    const passedMs = sinceMs === 0n ? 0 : Math.max(0, clock.wallMs() - Number(sinceMs));
    const hasNeverJoined = sinceMs === 0n && name === "";
    const graceMs = agent?.graceMs ?? (hasNeverJoined ? OPENING_GRACE_MS : 0);
    const known = this.#graceEnds.get(rid);
    const endMs = known?.sinceMs === sinceMs ? known.endMs : clock.now() + graceMs - passedMs;
    this.#graceEnds.set(rid, { sinceMs, endMs });
    return Math.max(0, endMs - clock.now());
  }

  #spareHost(rid: bigint, { process }: OwnerRecord, reason: string): "none" {
    if (this.#problems.get(rid)?.text !== reason)
      this.#options.log.warn(
        { event: "fence.host-in-use", rid, host: process.hostName, reason },
        "the fence spares a host that is in use: the dead member's blocks stay in quarantine",
      );
    this.#problems.set(rid, { text: reason, isFailure: false });
    return "none";
  }

  async #ask(agent: FenceAgent, target: FenceTarget): Promise<FenceAnswer> {
    const fence = agent.fence(target);
    this.#agents.add(fence);
    using _ = defer(() => this.#agents.delete(fence));
    return await fence.answer;
  }

  #searchLater(rid: bigint, owner: OwnerRecord, lives: boolean): void {
    const { agent, process, processes } = this.#options;
    const canLook = lives || (processes !== undefined && canJudge(process, owner.process));
    (lives ? this.#unconfirmed : this.#living).delete(rid);
    (lives ? this.#living : this.#unconfirmed).add(rid);
    if (!lives) this.#options.onUnconfirmed?.();
    // Without an agent or a visible process, only an operator can confirm the death.
    if (agent === undefined && !canLook) return;
    const attempts = this.#attempts.get(rid) ?? 0;
    this.#attempts.set(rid, attempts + 1);
    const maxMs = agent === undefined ? PROCESS_RETRY_MAX_MS : AGENT_RETRY_MAX_MS;
    this.#retries.arm(rid, doublingPause(attempts + 1, RETRY_MS, maxMs));
  }

  /** Frees the blocks of an owner that is confirmed dead, and removes its record. */
  async #release(rid: bigint): Promise<void> {
    await this.#releaseWith(rid, async (trees, step) => {
      const owner = await trees.members.owner(rid);
      const isMember = (await trees.members.get(rid)) !== undefined;
      if (owner === undefined || owner.evidence.kind === "none" || isMember) return undefined;
      const next = await releaseSome(trees, step);
      if (next === undefined && !(await trees.isQuarantined(rid))) await trees.members.removeOwner(rid);
      return next;
    });
    this.#forget(rid);
    this.#attempts.delete(rid);
    this.#problems.delete(rid);
    this.#graceEnds.delete(rid);
  }

  #forget(rid: bigint): void {
    this.#living.delete(rid);
    this.#unconfirmed.delete(rid);
  }

  async #releaseDrained(drained: DrainNotice): Promise<void> {
    const { rid, belowTerm } = drained;
    await this.#releaseWith(rid, async (trees, step) => {
      const member = await trees.members.get(rid);
      // An eviction quarantines blocks that the member may still write to, so a notice about its former reigns must not release them.
      const isCovered = belowTerm === undefined ? member === undefined : member?.isEvicted === false;
      return isCovered ? await releaseSome(trees, { ...step, drained }) : undefined;
    });
  }

  /** Commits the steps of a release until one resolves with undefined. */
  async #releaseWith(
    rid: bigint,
    releaseStep: (trees: VolumeTrees, step: ReleaseStep) => Promise<bigint | undefined>,
  ): Promise<void> {
    this.#releaseCount += 1;
    await this.#releasing
      .run(async () => {
        const { committer, log } = this.#options;
        const reached = await committer.read((trees) => trees.reachedElsewhere());
        const before = committer.committed.quarantine.blocks;
        let from: bigint | undefined = 0n;
        while (from !== undefined && !this.#isClosed) {
          const step: ReleaseStep = { owner: rid, reached, from };
          from = await committer.mutate((trees): Promise<bigint | undefined> => releaseStep(trees, step));
        }
        const blocks = before - committer.committed.quarantine.blocks;
        if (blocks > 0)
          log.info({ event: "quarantine.released", rid, blocks }, "quarantined blocks came back");
        await this.#releaseRetained(reached);
      })
      .finally(() => {
        this.#releaseCount -= 1;
      });
    // Tidying lists all members, so only the last of the queued releases does it.
    if (this.#releaseCount > 0) return;
    await this.#refillSpares();
    await this.#tidy();
  }

  async #refillSpares(): Promise<void> {
    const { committer } = this.#options;
    if ((await committer.read(async (trees) => trees.lacksSpares)) && !this.#isClosed)
      await committer.mutate((trees) => trees.refillSpares());
  }

  /**
   * Removes stale sockets. A dead member's socket is evidence, so it stays until the member's blocks are released and
   * its lease of named locks is no longer recorded.
   */
  async #tidy(): Promise<void> {
    const { sockets, committer } = this.#options;
    if (sockets === undefined) return;
    const known = await committer.read(async ({ members }) => {
      const records = [await members.list(), await members.owners(), await members.leases()];
      return new Set(records.flatMap((byRid) => [...byRid.keys()]));
    });
    const isKnownNow = (rid: bigint): Promise<boolean> =>
      committer.read(
        async ({ members }) =>
          ((await members.get(rid)) ?? (await members.owner(rid)) ?? (await members.lease(rid))) !==
          undefined,
      );
    await sockets.tidy((rid) => known.has(rid), isKnownNow);
  }

  #isSweepDue(droppedNodes: number): boolean {
    const { retained } = this.#options.committer.committed;
    return droppedNodes >= Math.max(SWEEP_AFTER_NODES, retained.blocks / SWEEP_AFTER_SHARE);
  }

  /** Runs one round of the sweep. If work remains, it starts the next round itself, because there may be no later commit to trigger one. */
  async #sweep(): Promise<void> {
    let hasMore = false;
    const round = this.#releasing.run(async () => {
      hasMore = await this.#sweepRound();
    });
    this.#sweeping = round;
    try {
      await round;
    } finally {
      if (this.#sweeping === round) this.#sweeping = undefined;
    }
    if (hasGrowingTree(this.#options.committer.committed)) this.#options.onLooked();
    if (hasMore && this.#sweeping === undefined && !this.#isClosed) this.#inBackground(this.#sweep());
  }

  /** True if another round has work. */
  async #sweepRound(): Promise<boolean> {
    const { committer } = this.#options;
    const look = (): Promise<readonly bigint[]> => committer.read((trees) => trees.reachedElsewhere());
    const reached = await look();
    const hasPacked = hasGrowingTree(committer.committed) && (await packNodes(this.#options, reached));
    await this.#releaseRetained(hasPacked ? await look() : reached);
    return hasPacked || (await committer.read(async (trees) => this.#isSweepDue(trees.droppedElsewhere)));
  }

  /** Frees nodes of former servers that trees reach no more. */
  async #releaseRetained(reached: readonly bigint[]): Promise<void> {
    let from: bigint | undefined = 0n;
    while (from !== undefined && !this.#isClosed) {
      const step: ReleaseStep = { owner: NOBODY, reached, from };
      from = await this.#options.committer.mutate((trees) => releaseSome(trees, step));
    }
  }

  #inBackground(work: Promise<void>): void {
    this.#whileOpen(() => work).catch((error: unknown) => this.#options.onFatal(error));
  }

  /** Ignores failures after the end of the reign: the next server repeats the work. */
  async #whileOpen(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!this.#isClosed) throw error;
    }
  }
}

/** The reason passed to a fence agent. */
const FENCE_REASON = "it left without closing the volume, and may still write";

/** Longest message of an agent in a status, in characters. */
const PROBLEM_LENGTH_MAX = 255;
