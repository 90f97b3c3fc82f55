/* What a reading command does when it cannot become a member: it may not write to the volume, or the volume has no room. */
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { ReadingNeedsMemberError } from "../exit-codes.ts";

/** Awaits a read-only opening. @throws {@link ReadingNeedsMemberError} when a member runs. */
export async function readAlone<T>(url: string, opening: Promise<T>): Promise<T> {
  try {
    return await opening;
  } catch (cause) {
    throw hasCode(cause, "ERR_HOLDFAST_NO_REST") ? new ReadingNeedsMemberError({ url }, { cause }) : cause;
  }
}

const WITHOUT_ROOM: ReadonlySet<unknown> = new Set([
  "ERR_HOLDFAST_NO_SPACE",
  "ERR_HOLDFAST_SPACE_QUARANTINED",
  "ERR_HOLDFAST_NO_SPARE",
  "ERR_HOLDFAST_TERMS_EXHAUSTED",
]);

/** True if an opening failed for lack of a block, a spare or a term. */
export function isWithoutRoom(error: unknown): error is Error {
  return error instanceof HoldfastError && WITHOUT_ROOM.has(error.code);
}

/** The warning of a command that goes on after such an error. */
export function readsAloneText({ message }: Error): string {
  return `this command reads the device directly, because the volume has no room for it: ${message}`;
}
