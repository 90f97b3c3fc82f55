/* Compares a volume's state with its bucket, to find the history that it writes to and the pieces that its next step builds on. */
import { pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { locationOf } from "@holdfast/volume-node/light";
import {
  type History,
  type Link,
  newHistory,
  parseHistory,
  parseMoment,
  type Piece,
} from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { Chains, listAll, listTail } from "../history/chains.ts";
import { listHistories, mainHistory } from "../history/lineage.ts";
import { type FileIdentity, identityOf, isInPlace, type SenderState } from "../history/sender-state.ts";

/** The place of a volume in its bucket. */
export interface Position {
  readonly history: History;
  readonly histories: readonly History[];
  readonly file: FileIdentity;
  /** False if a restore would take another history. */
  readonly isMain: boolean;
  /** The pieces that lead to the last moment that was sent. If it is empty, the next piece must be a base. */
  chain: readonly Piece[];
  /** Oldest first. */
  bases: readonly Piece[];
}

/** @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_CONFLICT` if the bucket belongs to another database. */
export async function findPosition(access: BucketAccess, state: SenderState, url: string): Promise<Position> {
  const [listed, file] = [await listHistories(access), await identityOf(url)];
  const own = parseHistory(state.history);
  const isSameFile = file.inode === state.inode;
  const isListed = (id: string | undefined): boolean => listed.some((history) => history.id === id);
  const positionIn = async (history: History, pieces: readonly Piece[] = []): Promise<Position> => {
    const histories = isListed(history.id) ? listed : [...listed, history];
    const isMain = (await mainHistory(access, histories, history))?.id === history.id;
    const chain = new Chains(pieces).to(parseMoment(state.moment));
    return { history, histories, file, isMain, chain, bases: pieces.filter(({ level }) => level === "base") };
  };

  if (own === undefined || !isListed(own.id)) {
    const link = own?.link ?? state.link;
    if (listed.length > 0 && !isListed(link?.parent))
      throw conflictError(
        `${access.bucket.address} holds the backup of another database, which "open" restores if you move this one away. Otherwise`,
        access,
        url,
      );
    // The base of an earlier attempt may still arrive.
    return await positionIn(
      own !== undefined && isSameFile
        ? own
        : newHistory(listed, listed.length > 0 ? link : undefined, own?.createdMs ?? state.restoredMs),
    );
  }
  const after = state.lastNumber ?? 0;
  const fork = (kind: Link["kind"]): Promise<Position> =>
    positionIn(newHistory(listed, { kind, parent: own.id, after }));
  const tail = await listTail(access, own);
  // This also finds copies with the same inode: a clone of the disk, or a file that was overwritten with an old copy.
  if (tail.some(({ to }) => to.number > after)) return await fork("copies");
  if (!isSameFile) return await fork((await isInPlace(state)) ? "copies" : "follows");
  const isIntact = new Chains(tail).to(parseMoment(state.moment)).length > 0;
  return await positionIn(own, isIntact ? tail : await listAll(access, own));
}

/** Says that a restore would give another database, and how to change that. */
export function conflictError(finding: string, { bucket }: BucketAccess, url: string): BackupError {
  const command = suggestedCommand([
    "holdfast",
    "backup",
    pathOperand(locationOf(url)),
    bucket.address,
    "--take-over",
  ]);
  return new BackupError(
    "ERR_HOLDFAST_BACKUP_CONFLICT",
    `${finding}: give this database another address, or make it the one that is restored with ${command}`,
  );
}
