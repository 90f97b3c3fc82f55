/*
 * The key of a client is one line, NAME:SECRET. The name travels in the clear, and tells a member which secret to expect. No message
 * quotes a key.
 */
import { checkText, isBytes, utf8, withoutSecrets } from "@holdfast/environment/internal";

/** The parts of a key. */
export interface ClientKey {
  readonly name: string;
  readonly secret: Uint8Array;
}

const NAME = /^\w[\w.-]{0,63}$/;
const KEY = /^([^:]+):([\w+/=-]{32,256})$/;

/** Accepts the name of a client: 1 to 64 letters, digits, dots, dashes and underscores. */
export function checkClientName(name: string): void {
  checkText("name", name);
  if (!NAME.test(name))
    throw new RangeError(
      `${JSON.stringify(withoutSecrets(name))} is not a valid client name: use 1 to 64 letters, digits, dots, dashes and underscores, with no dot or dash first`,
    );
}

/** Reads a key, or the content of its file. @throws TypeError or RangeError that names `what`. */
export function parseClientKey(what: string, key: unknown): ClientKey {
  if (typeof key !== "string" && !isBytes(key))
    throw new TypeError(`${what} must be a string or a Uint8Array: the content of a key file`);
  const [, name = "", secret = ""] = KEY.exec(decodeKeyText(key).trim()) ?? [];
  if (!NAME.test(name))
    throw new RangeError(`${what} is not the text of a key, NAME:SECRET, as "holdfast client add" writes it`);
  return { name, secret: utf8.encode(secret) };
}

/** Bytes that are not UTF-8 cannot be a key. */
function decodeKeyText(key: string | Uint8Array): string {
  try {
    return typeof key === "string" ? key : utf8.decode(key);
  } catch {
    return "";
  }
}
