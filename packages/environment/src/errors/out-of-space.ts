import { isError } from "../runtime/any-realm.ts";
import { HoldfastError } from "./holdfast-error.ts";

/** The codes with which systems and NBD servers report that a write found no space. */
const OUT_OF_SPACE: ReadonlySet<unknown> = new Set(["ENOSPC", "EDQUOT"]);

/** Node.js has no code for EDQUOT, so its errors have only `errno`: that of Linux, or that of macOS and the BSDs. */
const OVER_QUOTA: ReadonlySet<unknown> = new Set([-122, -69]);

/** True if a device refused a write for lack of space. Unlike other errors, this is a definite answer: the write cannot land later. */
export function isOutOfSpace(error: unknown): boolean {
  for (let cause = error; isError(cause); cause = cause.cause) {
    if (("code" in cause && OUT_OF_SPACE.has(cause.code)) || OVER_QUOTA.has(Reflect.get(cause, "errno")))
      return true;
    if (cause instanceof HoldfastError && OUT_OF_SPACE.has(cause.facts["errno"])) return true;
  }
  return false;
}
