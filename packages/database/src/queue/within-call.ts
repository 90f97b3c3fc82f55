/* Access to a queue's items from inside one of the queue's own calls. */
import { withinCall } from "../calls/within-call.ts";
import { Items } from "../items/items.ts";
import { CallLine } from "../order/call-line.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";

/**
 * Returns a handle that bypasses call ordering and the check for closing. The surrounding call is already ordered, and
 * `close` waits for it.
 */
export function itemsWithinCall(parts: ItemsParts<string>): Items<string> {
  return new Items(parts.identity.name, { ...withinCall(parts), line: new CallLine() });
}
