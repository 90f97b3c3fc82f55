/* Positions, and their text for users: the log and the two halves of the place, in hexadecimal. */
import { checkText, hexId } from "@holdfast/environment/internal";
import type { LogPosition } from "../types/watch.ts";

const FORM = /^([0-9a-f]{16})-([0-9a-f]{16})-([0-9a-f]{16})$/;

/** The text of a position. Its length is fixed, so a truncated text is never mistaken for an earlier position. */
export function positionText({ log, place }: LogPosition): string {
  return `${hexId(log)}-${hexId(place >> 64n)}-${hexId(BigInt.asUintN(64, place))}`;
}

/** The position in the argument `name`. @throws TypeError, RangeError */
export function parsePosition(name: string, text: unknown): LogPosition {
  checkText(name, text);
  const [, log, token, count] = FORM.exec(text) ?? [];
  if (log === undefined)
    throw new RangeError(`${name} must be a position returned by a watch, not a key or a snapshot`);
  return { log: BigInt(`0x${log}`), place: BigInt(`0x${token}${count}`) };
}
