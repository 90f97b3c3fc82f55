/*
 * Determines how far an upload had got when its member was evicted.
 *
 * The result of a `publish` stays with the receipt, so the next member knows whether it took effect (W20). So does the draft (O13).
 */
import { unlessError } from "@holdfast/environment/internal";
import { OutcomeUnknownError } from "@holdfast/item-store";
import { ObjectError, ObjectHead, type ObjectPlace } from "@holdfast/object-store";
import type { ServerLink } from "../link/server-link.ts";
import type { Unanswered, UploadTrail } from "../receipts/upload-trail.ts";
import type { ObjectClient } from "./object-client.ts";

/** The new member that resumes the upload. */
export interface Successor {
  readonly client: ObjectClient;
  readonly link: Pick<ServerLink, "rid" | "term">;
}

/** The upload to resume. */
export interface Resumed {
  readonly trail: UploadTrail;
  readonly store: number;
  readonly place: Required<ObjectPlace>;
  readonly isAppend: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Resolves with the published object, or with the draft that this member now has, or with nothing if the upload begins anew. */
export async function resumeUpload(successor: Successor, upload: Resumed): Promise<ObjectHead | undefined> {
  const { trail } = upload;
  if (trail.failure !== undefined) throw trail.failure.error;
  const formers = trail.enter(successor.link.rid);
  if (formers.length === 0) return undefined;
  const published = trail.unanswered && (await findPublished(successor, upload, trail.unanswered));
  if (published !== undefined) return published;
  trail.unanswered = undefined;
  const draft = trail.draft === 0 ? undefined : await adopt(successor, upload, formers);
  trail.release(formers);
  return draft;
}

async function findPublished(
  { client, link }: Successor,
  { trail, store, place, isAppend, signal }: Resumed,
  { rid, operation, version }: Unanswered,
): Promise<ObjectHead | undefined> {
  const { replayed, result } = await client.receipt({ rid, operation }, { signal });
  if (replayed !== undefined) return result && ObjectHead.decode(result);
  const { head } = await client.open({ store, name: place.name, pin: 0 }, { place, signal });
  if (head?.attributes.version === version) return head;
  // The outcome is unknown. Repeating a put is harmless, but repeating an append is not.
  if (!isAppend && trail.draft === 0) return undefined;
  const cause = new Error("the volume keeps no receipt of the member");
  throw new OutcomeUnknownError(link.term, { cause }, "under way when its member ended");
}

/** A former member may have been lost while it adopted the draft, so any of them may have it. */
async function adopt(
  { client }: Successor,
  { trail: { draft }, store, place, signal }: Resumed,
  formers: readonly bigint[],
): Promise<ObjectHead> {
  for (const owner of formers) {
    await client.receipt({ rid: owner }, { signal });
    const adopted = await unlessError(client.adopt({ store, draft, owner }, { place, signal }), ObjectError);
    if (adopted !== undefined) return adopted;
  }
  const predicate = "was not written: this process was away for so long that the first part was freed";
  throw new ObjectError("ERR_HOLDFAST_OBJECT_GONE", place, predicate);
}
