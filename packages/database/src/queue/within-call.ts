/* The items of a queue, as one of its calls reads them. */
import { Items } from "../items.ts";
import { CallLine } from "../order/call-line.ts";
import { Scope } from "../scope.ts";
import type { ItemsParts } from "../transaction-types.ts";

/** For the reads of a call that has its place in the line, and that a closing handle waits for. */
export function itemsWithinCall(parts: ItemsParts<string>): Items<string> {
  return new Items(parts.identity.name, {
    ...parts,
    scope: new Scope(parts.scope.shared),
    line: new CallLine(),
  });
}
