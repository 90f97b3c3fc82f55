/* What a reading command does when it may not write to a volume, and so cannot become a member. */
import { HoldfastError } from "@holdfast/environment";
import { ReadingNeedsMemberError } from "./exit-codes.ts";

/** Awaits a read-only opening. @throws {@link ReadingNeedsMemberError} when a member runs. */
export async function readAlone<T>(url: string, opening: Promise<T>): Promise<T> {
  try {
    return await opening;
  } catch (cause) {
    const isServed = cause instanceof HoldfastError && cause.code === "ERR_HOLDFAST_NO_REST";
    throw isServed ? new ReadingNeedsMemberError(url, { cause }) : cause;
  }
}
