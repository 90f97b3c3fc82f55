/*
 * A member's answers to the two requests that the server sends for a snapshot (docs/internals/protocols/snapshots.md).
 */
import type { ItemStore } from "@holdfast/sharing";
import { SpaceFragmentedError } from "@holdfast/item-store";
import {
  CutRequest,
  decodeIfValid,
  EMPTY_BODY,
  NoSpaceError,
  Refusal,
  type Respond,
  SnapshotCommand,
} from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";
import type { WriteNotices } from "./write-notices.ts";

/** The parts of a member that {@link answerCut} uses. A member without a store has written nothing. */
export interface CutParts {
  readonly link: Pick<ServerLink, "learnCut">;
  readonly notices: WriteNotices;
  readonly store: ItemStore | undefined;
}

/** True for `enterCut` and `flushCut`. */
export function isCutCommand(command: number): boolean {
  return command === SnapshotCommand.enterCut || command === SnapshotCommand.flushCut;
}

/** Answers `enterCut` or `flushCut`. */
export function answerCut(
  { link, store, notices }: CutParts,
  request: { readonly command: number; readonly body: Uint8Array },
  respond: Respond,
): void {
  const cut = decodeIfValid(CutRequest, request.body)?.cut;
  if (cut === undefined) return respond(Refusal.malformed, EMPTY_BODY);
  link.learnCut(cut);
  if (store === undefined) return respond(0, EMPTY_BODY);
  const work =
    request.command === SnapshotCommand.enterCut
      ? store.enterCut().then(() => notices.arrived())
      : store.flushBefore(cut);
  work.then(
    () => respond(0, EMPTY_BODY),
    (error: unknown) => {
      // Any other error has ended the store, which reports it. The server then waits for the replay.
      const isFull = error instanceof NoSpaceError || error instanceof SpaceFragmentedError;
      respond(isFull ? Refusal.noSpace : Refusal.busy, EMPTY_BODY);
    },
  );
}
