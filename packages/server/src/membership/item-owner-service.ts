/*
 * Says which owners of ephemeral items have ended (Z5 to Z7 in docs/internals/protocols/lifetimes.md). It keeps nothing on the volume: members are
 * recorded anyway, and report their scopes to each server.
 */
import {
  CENSUS_ENTRIES_MAX,
  EMPTY_BODY,
  FindEndedReply,
  FindEndedRequest,
  hasScopeEnded,
  ItemOwnerCommand,
  MEMBER_SCOPE,
  type MemberScope,
  OwnerCensus,
  ScopeReport,
} from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

interface Scopes extends Omit<ScopeReport, "open"> {
  readonly open: ReadonlySet<number>;
}

const NO_SCOPES: Scopes = { version: 0, lastScope: MEMBER_SCOPE, open: new Set() };

/** The owners that one server knows. */
export class ItemOwnerService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [ItemOwnerCommand.report, async (rid, body) => this.#note(rid, ScopeReport.decode(body))],
    [ItemOwnerCommand.findEnded, (_rid, body) => this.#findEnded(FindEndedRequest.decode(body))],
    [ItemOwnerCommand.census, async () => OwnerCensus.encode(this.#census())],
  ]);
  /** A member reports its scopes before its locks, so it is not present yet (Z6). */
  readonly openCommands: ReadonlySet<number> = new Set([ItemOwnerCommand.report]);
  readonly #members: Map<bigint, Scopes> = new Map();
  /** Recorded members that have neither reported nor been removed. */
  readonly #awaited: Map<bigint, PromiseWithResolvers<void>> = new Map();
  readonly #host: ServiceContext["operationHost"];

  constructor({ operationHost }: Pick<ServiceContext, "operationHost">) {
    this.#host = operationHost;
  }

  opened(members: readonly bigint[]): void {
    for (const rid of members) {
      this.#members.set(rid, NO_SCOPES);
      this.#awaited.set(rid, Promise.withResolvers());
    }
  }

  memberEntered(rid: bigint): void {
    this.#members.getOrInsert(rid, NO_SCOPES);
    this.#settle(rid);
  }

  memberRemoved(rid: bigint): void {
    this.#members.delete(rid);
    this.#settle(rid);
    this.#host?.onOwnerEnded?.();
  }

  /** A member with open scopes gets no courtesy, which would keep its ephemeral items, such as a dead service's address, for an hour (Z7). */
  isWanted(rid: bigint): boolean {
    return (this.#members.get(rid)?.open.size ?? 0) > 0;
  }

  #settle(rid: bigint): void {
    this.#awaited.get(rid)?.resolve();
    this.#awaited.delete(rid);
  }

  #note(rid: bigint, { version, lastScope, open }: ScopeReport): Uint8Array {
    const known = this.#members.get(rid);
    if (known !== undefined && known.version < version)
      this.#members.set(rid, { version, lastScope, open: new Set(open) });
    this.#host?.onOwnerEnded?.();
    return EMPTY_BODY;
  }

  async #findEnded({ owners }: FindEndedRequest): Promise<Uint8Array> {
    const undecided = owners.flatMap(({ rid }) => this.#awaited.get(rid)?.promise ?? []);
    if (undecided.length > 0) await Promise.all(undecided);
    return FindEndedReply.encode({ haveEnded: owners.map((owner) => this.#hasEnded(owner)) });
  }

  #hasEnded({ rid, scope }: MemberScope): boolean {
    const scopes = this.#members.get(rid);
    return scopes === undefined || hasScopeEnded(scope, scopes);
  }

  #census(): OwnerCensus {
    let roomCount = CENSUS_ENTRIES_MAX - this.#members.size;
    const members = Array.from(this.#members, ([rid, scopes]) => {
      if (this.#awaited.has(rid) || scopes.open.size > roomCount) return { rid, scopes: undefined };
      roomCount -= scopes.open.size;
      return { rid, scopes: { ...scopes, open: [...scopes.open] } };
    });
    return { members };
  }
}
