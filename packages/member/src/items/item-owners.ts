/*
 * The owners of ephemeral items at one member: the member itself, and scopes that end earlier (Z5 to Z7 in docs/internals/protocols/lifetimes.md).
 */
import { CancelledError, copyBytes, type Logger, Mutex, unlessAborted } from "@holdfast/environment/internal";
import type { Census, ItemOwner, Owners } from "@holdfast/item-store";
import {
  ClosedError,
  EMPTY_BODY,
  FindEndedReply,
  FindEndedRequest,
  hasScopeEnded,
  ItemOwnerCommand,
  MEMBER_SCOPE,
  type MemberScope,
  OPEN_SCOPES_MAX,
  OwnerCensus,
  OWNERS_PER_MESSAGE,
  ScopeReport,
} from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** A scope has 32 bits in an item. */
const SCOPE_MAX = 0xffff_ffff;

type Link = Pick<ServerLink, "request" | "failure">;

/** The owners of one member. */
export class ItemOwners implements Owners {
  /** Called when an owner of this member has ended. */
  onEnded: () => void = () => {};
  readonly #rid: bigint;
  readonly #link: Link;
  readonly #log: Logger;
  /** The owners that are not closed. Each gets its scope at its first write. */
  readonly #owners: WeakMap<ItemOwner, { scope?: number }> = new WeakMap();
  readonly #open: Set<number> = new Set();
  /** Scopes that are closed locally, but that the server may still consider open. */
  readonly #closing: Set<number> = new Set();
  readonly #mutex: Mutex = new Mutex();
  #lastScope: number = MEMBER_SCOPE;
  #version = 0;
  #answeredVersion = 0;
  /** True if the last report that was sent has an open scope. */
  #isAnnounced = false;

  constructor(rid: bigint, link: Link, log: Logger) {
    this.#rid = rid;
    this.#link = link;
    this.#log = log;
  }

  /** A new owner. */
  create(): ItemOwner {
    const state: { scope?: number } = {};
    const owner: ItemOwner = {
      close: async () => {
        this.#owners.delete(owner);
        if (state.scope !== undefined) await this.#close(state.scope);
      },
      [Symbol.asyncDispose]: () => owner.close(),
    };
    this.#owners.set(owner, state);
    return owner;
  }

  enlist(owner: true | ItemOwner): bigint {
    const state = owner === true ? { scope: MEMBER_SCOPE } : this.#owners.get(owner);
    if (state === undefined)
      throw new TypeError("ephemeral must be an owner of this volume that is not closed");
    state.scope ??= this.#nextScope();
    if (!this.#open.has(state.scope)) this.#version += 1;
    this.#open.add(state.scope);
    if (!this.#isAnnounced) this.#announce();
    return (this.#rid << 32n) | BigInt(state.scope);
  }

  /** True for this member, and for its scopes. */
  isOwn(owner: bigint): boolean {
    return scopeOf(owner).rid === this.#rid;
  }

  async findEnded(
    owners: ReadonlySet<bigint>,
    signal: AbortSignal | undefined,
  ): Promise<ReadonlySet<bigint>> {
    const ended = new Set<bigint>();
    const foreign: bigint[] = [];
    for (const owner of owners) {
      const { rid, scope } = scopeOf(owner);
      if (rid !== this.#rid) foreign.push(owner);
      else if (!this.#open.has(scope)) ended.add(owner);
    }
    // The server validates transactions, so it must learn that an owner has ended before any caller does (Z5).
    for (const owner of ended) {
      const { scope } = scopeOf(owner);
      if (this.#closing.has(scope)) await unlessAborted(this.#close(scope), signal, () => cancelled(signal));
    }
    while (foreign.length > 0) {
      const asked = foreign.splice(0, OWNERS_PER_MESSAGE);
      const body = FindEndedRequest.encode({ owners: asked.map(scopeOf) });
      const { haveEnded } = FindEndedReply.decode(
        await this.#link.request(ItemOwnerCommand.findEnded, body, signal),
      );
      for (const [index, owner] of asked.entries()) if (haveEnded[index] === true) ended.add(owner);
    }
    return ended;
  }

  /** Like {@link enlist}, for telling another process which owner to ask about. */
  identify(owner: ItemOwner): MemberScope {
    return scopeOf(this.enlist(owner));
  }

  /** Returns true for each owner that has ended, so that no member reads its items any more. */
  async haveEnded(
    scopes: readonly MemberScope[],
    signal: AbortSignal | undefined,
  ): Promise<readonly boolean[]> {
    const owners = scopes.map(({ rid, scope }) => (rid << 32n) | BigInt(scope));
    const ended = await this.findEnded(new Set(owners), signal);
    return owners.map((owner) => ended.has(owner));
  }

  async census(signal: AbortSignal | undefined): Promise<Census> {
    const bytes = copyBytes(await this.#link.request(ItemOwnerCommand.census, EMPTY_BODY, signal));
    const census = OwnerCensus.decode(bytes);
    const members = new Map(
      census.members.map(({ rid, scopes }) => [rid, scopes && { ...scopes, open: new Set(scopes.open) }]),
    );
    return {
      bytes,
      hasEnded(owner) {
        const { rid, scope } = scopeOf(owner);
        if (!members.has(rid)) return true;
        const scopes = members.get(rid);
        return scopes && hasScopeEnded(scope, scopes);
      },
    };
  }

  /** The report for a new server; undefined if this member has never written an ephemeral item. */
  report(): Uint8Array | undefined {
    return this.#version === 0 ? undefined : this.#nextReport();
  }

  #nextReport(): Uint8Array {
    this.#isAnnounced = this.#open.size > 0;
    return ScopeReport.encode({ version: this.#version, lastScope: this.#lastScope, open: [...this.#open] });
  }

  #nextScope(): number {
    // One place is kept for the member's own scope.
    if (this.#open.size >= OPEN_SCOPES_MAX - 1 || this.#lastScope === SCOPE_MAX)
      throw new RangeError(
        `a member must have fewer than ${OPEN_SCOPES_MAX} owners of items at a time, and ${SCOPE_MAX} in all`,
      );
    this.#lastScope += 1;
    return this.#lastScope;
  }

  /**
   * Tells the server that this member has an open scope (Z7). The write need not wait for that: it can reach other members only by a later
   * message of this session, or by an eviction.
   */
  #announce(): void {
    this.#send().catch((error: unknown) => {
      this.#isAnnounced = false;
      this.#log.warn(
        { event: "item.owner-unannounced", err: error },
        "the server learns of ephemeral items with their next write",
      );
    });
  }

  /** Scopes that close while a report is under way share the next one. */
  async #close(scope: number): Promise<void> {
    if (this.#open.delete(scope)) {
      this.#version += 1;
      this.onEnded();
    }
    const version = this.#version;
    this.#closing.add(scope);
    await this.#mutex.run(async () => {
      if (this.#answeredVersion < version) await this.#send();
    });
    this.#closing.delete(scope);
  }

  async #send(): Promise<void> {
    const version = this.#version;
    try {
      await this.#link.request(ItemOwnerCommand.report, this.#nextReport());
    } catch (error) {
      // All scopes end with the membership.
      if (this.#link.failure === undefined && !(error instanceof ClosedError)) throw error;
    }
    this.#answeredVersion = Math.max(this.#answeredVersion, version);
  }
}

function cancelled(signal: AbortSignal | undefined): Error {
  return new CancelledError("the wait for the end of an owner", { cause: signal?.reason });
}

function scopeOf(owner: bigint): MemberScope {
  return { rid: owner >> 32n, scope: Number(BigInt.asUintN(32, owner)) };
}
