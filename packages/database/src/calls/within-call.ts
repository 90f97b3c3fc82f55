/*
 * `close` refuses new calls, and waits for the pending ones. So a call is counted once, from its start to its end, and its later steps
 * must not count as new calls.
 */
import type { Scope } from "../handle/scope.ts";

/**
 * A copy of a handle's parts for the inner steps of a call that `close` already waits for. The steps must end with that
 * call, and write no ephemeral item.
 */
export function withinCall<Parts extends { readonly scope: Scope }>(parts: Parts): Parts {
  return { ...parts, scope: parts.scope.steps };
}
