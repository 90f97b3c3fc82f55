/* Stored text on the page. What cannot be seen becomes a marked escape, and a search takes the same escapes. */
import { isUtf8 } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import { type Content, markup, shownName } from "@holdfast/http";

const UNSEEN = /([\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]+)/u;
const ESCAPE = /(\\x[\da-f]{2}|\\u\{(?:10|[\da-f])?[\da-f]{1,4}\})/i;

/**
 * Converts stored text to HTML in which invisible characters appear as escapes inside `<mark>`. The highlighting tells
 * them from text that only looks like an escape.
 */
export function shownText(text: string): Content {
  return text.split(UNSEEN).map((part, at) => (at % 2 === 0 ? part : markup`<mark>${part}</mark>`));
}

/** A key that is not UTF-8 keeps only its printable ASCII. */
export function shownKey(key: Uint8Array): Content {
  const bytes = Buffer.from(key);
  if (isUtf8(bytes)) return shownName(bytes.toString());
  return bytes
    .toString("latin1")
    .split(/([^ -~]+)/)
    .map((part, at) =>
      at % 2 === 0
        ? shownName(part)
        : markup`<mark>${Buffer.from(part, "latin1")
            .toString("hex")
            .replaceAll(/../g, String.raw`\x$&`)}</mark>`,
    );
}

/** Converts a search text that the user has typed to bytes, and resolves its escape sequences. */
export function typedBytes(text: string): Buffer {
  return Buffer.concat(
    text.split(ESCAPE).map((part, at) => (at % 2 === 0 ? utf8.encode(part) : bytesOfEscape(part))),
  );
}

/** Like {@link typedBytes}, for a prefix of keys that are text. */
export function typedPrefix(text: string = ""): string {
  const bytes = typedBytes(text);
  if (!isUtf8(bytes)) throw new RangeError("All keys here are text, and this prefix is not UTF-8.");
  return bytes.toString();
}

function bytesOfEscape(escape: string): Buffer {
  return escape.endsWith("}")
    ? Buffer.from(utf8.encode(String.fromCodePoint(Number.parseInt(escape.slice(3), 16))))
    : Buffer.from(escape.slice(2), "hex");
}
