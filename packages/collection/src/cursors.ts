/*
 * The cursors of pages (docs/internals/formats/collections.md).
 *
 * A cursor has a tag of its order, because in another order it would mark an arbitrary place.
 */
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import { invalidCursor, outOfRange, utf8 } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import type { Index } from "./definitions.ts";

/** The order in which a query reads items. */
export interface Order {
  /** All item keys begin with it. Cursors omit it, so they stay valid when a rebuild changes the id of the index. */
  readonly base: string;
  readonly collection: string;
  /** Absent for the records in key order. */
  readonly index?: Index;
  /** Names the order of a query that sorts by values. Its places are no item keys, and may have any length. */
  readonly sorting?: string | undefined;
  readonly reverse?: boolean | undefined;
}

const CHECK_LENGTH = 4;

/** A place with a tag. U+FFFF is a noncharacter, which no text for people has. Release 0.7 gives the second form in reverse. */
// oxlint-disable-next-line no-control-regex -- U+0000 separates the key from the tag.
const TAGGED = /^(?<head>.*)(?:\0\0|(?<lowered>.)\u{10FFFF})(?<tag>[\w-]{4})\uFFFF$/su;

/** The cursor of the page that follows a place. It has no tag if that would make it too long. */
export function cursorOf(order: Order, place: string): string {
  const key = place.slice(order.base.length);
  const tagged = `${key}\0\0${tagOf(order)}\uFFFF`;
  return encodePlace(fits(order, tagged) ? tagged : key);
}

/** The place at which a cursor stands. Undefined for the start. @throws RangeError `ERR_HOLDFAST_CURSOR_INVALID` */
export function placeIn(order: Order, cursor: unknown): string | undefined {
  if ((cursor ?? "") === "") return undefined;
  const { base, sorting } = order;
  const place =
    typeof cursor === "string" ? Buffer.from(cursor.slice(CHECK_LENGTH), "base64url").toString() : "";
  const { head = place, lowered, tag } = TAGGED.exec(place)?.groups ?? {};
  const last = lowered === undefined ? "" : nextCharacter(lowered);
  if (
    encodePlace(place) === cursor &&
    fits(order, place) &&
    last !== undefined &&
    (tag === undefined ? sorting === undefined : tag === tagOf(order))
  )
    return head + last === "" ? undefined : base + head + last;
  throw cursorRefusal(order, cursor);
}

export function cursorRefusal({ collection, index, sorting }: Order, cursor: unknown): Error {
  const what =
    index === undefined
      ? `the records${sorting === undefined ? "" : " in this order"}`
      : `the index "${index.name}"`;
  return invalidCursor(
    "cursor",
    outOfRange("cursor", `the cursor of an earlier page of ${what} of "${collection}"`, cursor),
  );
}

function fits({ base, sorting }: Order, place: string): boolean {
  return sorting !== undefined || Buffer.byteLength(base + place) <= USER_KEY_BYTES_MAX;
}

/** Without the checksum, "undefined", a page number or a truncated link would silently give a wrong page. */
function encodePlace(place: string): string {
  return checkOf(place) + Buffer.from(utf8.encode(place)).toString("base64url");
}

function tagOf({ collection, index, sorting }: Order): string {
  // An index that was dropped may return under its name with another order.
  const descending = index?.fields.map((_, at) => index.fieldOptions?.[at]?.descending === true);
  return checkOf(JSON.stringify([collection, index?.name, sorting ?? index?.fields, descending]));
}

function checkOf(text: string): string {
  return hash("sha256", text, "base64url").slice(0, CHECK_LENGTH);
}

/** The character with the next code, if there is one. */
function nextCharacter(character: string): string | undefined {
  const code = (character.codePointAt(0) ?? 0) + 1;
  const isCharacter = code < 0xd8_00 || (code > 0xdf_ff && code <= 0x10_ff_ff);
  return isCharacter ? String.fromCodePoint(code) : undefined;
}
