/*
 * Operations: requests that change the volume. Each takes effect once, even if it is repeated at another server, because its result is
 * committed with the change, under the member's operation number.
 */
import { copyBytes, type Logger } from "@holdfast/environment/internal";
import type { Leadership } from "@holdfast/quorum";
import { type MemberRecord, type Operation, Refusal } from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";
import type { Committer } from "./committer.ts";
import type { VolumeTrees } from "./volume-trees.ts";

/** Options of {@link Operations}. */
export interface OperationsOptions {
  readonly committer: Committer;
  readonly leadership: Pick<Leadership, "term">;
  readonly log: Logger;
}

/** The operations of members at one server. */
export class Operations {
  readonly #options: OperationsOptions;

  constructor(options: OperationsOptions) {
    this.#options = options;
  }

  /** Applies an operation once. For a repeated operation, returns the result that this server or a former one stored. */
  once(
    rid: bigint,
    { operation, seen }: Operation,
    apply: (trees: VolumeTrees, record: MemberRecord) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { committer, log, leadership } = this.#options;
    return committer.mutate(async (trees) => {
      const record = await livingMember(trees, rid);
      const known = await trees.members.result(rid, operation);
      if (known !== undefined) {
        log.debug(
          { event: "operation.repeated", rid, operation, term: leadership.term },
          "its result is told again",
        );
        return copyBytes(known);
      }
      const result = await apply(trees, record);
      await trees.members.keepResult(rid, operation, seen, result);
      return result;
    });
  }
}

/** The record of a member. @throws {@link RefusedError} when it has none, or was evicted. */
export async function livingMember(trees: VolumeTrees, rid: bigint): Promise<MemberRecord> {
  const record = await trees.members.living(rid);
  if (record === undefined) throw new RefusedError(Refusal.evicted, "the requester is not a member");
  return record;
}
