/*
 * Takes passwords and keys out of what is shown.
 *
 * A word with a secret is often malformed, which is why a message quotes it. So no parser of URLs decides here, and in doubt more is
 * hidden than needed.
 */

/** Stands in the place of a secret. */
export const HIDDEN = "***";

/** Parameters of the URLs that Holdfast reads. Any other may be a token. */
const PLAIN_PARAMETERS =
  /^(?:socket|connections|size|endpoint|region|tls-(?:certificates|hostname|verify-peer|type))$/;

/** NAME:SECRET, unless it is a digest or a URL. */
const CLIENT_KEY = /^(?!sha\d+:|memory:)(\s*[\w.-]{1,64}:)(?!\/\/)[\w+/=-]{32,}\s*$/;

/** A key as `makeClientKey` writes it, in the place of a host or a folder. */
const INNER_KEY = /(\/[\w.-]{1,64}:)[\w-]{43}(?![\w-])/g;

const AUTHORIZATION = /^((?:[\w-]+:\s*)?(?:basic(?= [\w+/=]+$)|bearer) ).+/is;

/** An address of something on this host, which has no login. */
const LOCAL = /^(?:zfs|btrfs|unix|file):/;

/** What may stand before a login. A mistyped scheme counts too. */
const SCHEME = /^(?:[^:/@?]*:?\/\/+|(?:https?|nbds?|tls|tcp|ssh):\/?)/i;

/** The rest of an address without a login. An "@" behind the host belongs to a path or a snapshot. */
const HOST_FIRST = /^(?:\[[^\]@]*\]|[^:@/?#]*)(?::\d+)?(?:[/?#]|$)/;

/** A user's name and no password. */
const USER_FIRST = /^[^:@/?#]{0,31}@(?:\[[^\]@]*\]|[^:@/?#]*)(?::\d+)?(?:[/?#]|$)/;

/** A host and its port, or a user and a password that begins with digits. */
const PORT_OR_PASSWORD = /^[^:/?#[]*:\d+(?=[/?#])/;

/** Behind a port: a scope of packages, or a snapshot of a file system or of an export's dataset. */
const PLAIN_PATH = /^\/(?:@[\w.-]+\/[^@]*|(?:zfs|btrfs):.*|[^#@]+#[^#@]+@[\w.-]+)$/;

/** Removes the secrets from one word, such as an address: a password, the values of a query, or the secret part of a key. */
export function withoutSecrets(word: string): string {
  if (word.startsWith("volume:")) return `volume:${withoutSecrets(word.replace(/^(?:volume:)+/, ""))}`;
  return withoutSureSecrets(mayHavePassword(word) ? withoutAnyLogin(word) : word);
}

/** True if a word has a secret however it is read. A refusal needs this: a valid address must not be refused for a doubt. */
export function hasSecrets(word: string): boolean {
  const address = word.replace(/^(?:volume:)+/, "");
  return withoutSureSecrets(address) !== address;
}

/** True for `nbd://a:123/x@b`, which names either the host `a` or a user with the password `123/x`. Its parts must not be quoted. */
export function mayHavePassword(word: string): boolean {
  const rest = word.replace(SCHEME, "");
  const [start] = PORT_OR_PASSWORD.exec(rest) ?? [];
  if (start === undefined || LOCAL.test(word)) return false;
  const path = rest.slice(start.length);
  return path.includes("@") && !PLAIN_PATH.test(path);
}

/** Any text, without the passwords of the URLs in it. */
export function withoutPasswords(text: string): string {
  return text.includes("://") ? text.replaceAll(/(:\/\/[^\s/:@[]*:)[^\s/]*@/g, `$1${HIDDEN}@`) : text;
}

/** The path of a key file that does not exist, without an end that may be the key itself. */
export function withoutKey(path: string): string {
  const text = path.trimEnd();
  if (/\.[a-z]{1,8}$/i.test(text)) return withoutSecrets(path);
  // Base64 has slashes, so a key may look like several folders.
  const tail = text.split(/[^A-Za-z\d+/=]/).at(-1) ?? "";
  const isBase64 = tail.length >= 22 && (tail.endsWith("=") || (/[A-Z]/.test(tail) && /[a-z]/.test(tail)));
  const start = text.lastIndexOf("/", isBase64 ? text.length - tail.length - 1 : Infinity) + 1;
  // No key is shorter.
  if (text.length - start < 16) return path;
  return isBase64 && tail === text ? HIDDEN : text.slice(0, start) + HIDDEN;
}

function withoutSureSecrets(word: string): string {
  if (LOCAL.test(word)) return withoutPasswords(word);
  const pattern = [CLIENT_KEY, AUTHORIZATION].find((each) => each.test(word));
  if (pattern !== undefined) return word.replace(pattern, `$1${HIDDEN}`);
  return withoutPasswords(withoutQuery(withoutLogin(word))).replaceAll(INNER_KEY, `$1${HIDDEN}`);
}

function withoutLogin(word: string): string {
  const [scheme = ""] = SCHEME.exec(word) ?? [];
  const rest = word.slice(scheme.length);
  if (!rest.includes("@") || HOST_FIRST.test(rest)) return word;
  // Web servers take a token in the place of a user's name, and NBD without TLS has no users.
  const mayBeToken = /^\s*(?:http|nbd[:+])/i.test(scheme);
  if (!mayBeToken && USER_FIRST.test(rest)) return word;
  return withoutAnyLogin(word);
}

function withoutAnyLogin(word: string): string {
  const [scheme = ""] = SCHEME.exec(word) ?? [];
  const rest = word.slice(scheme.length);
  // A password may have "@", "/" and "#" that were not percent-encoded.
  const end = rest.lastIndexOf("@");
  const colon = rest.slice(0, end).indexOf(":");
  if (colon < 0 && scheme === "") return word;
  return scheme + rest.slice(0, /http/i.test(scheme) ? 0 : colon + 1) + HIDDEN + rest.slice(end);
}

function withoutQuery(word: string): string {
  const start = word.indexOf("?");
  if (start < 0) return word;
  // A query without names may be a token as a whole.
  if (/^https?:[^?]*\?[^=]+$/i.test(word)) return word.slice(0, start + 1) + HIDDEN;
  const query = word.slice(start).replaceAll(/([?&][^?&=]*=)([^&]+)/g, (_, head: string, value: string) => {
    const name = head.slice(1, -1);
    if (name === "tls-psk-file") return head + withoutKey(value);
    return head + (PLAIN_PARAMETERS.test(name) ? value : HIDDEN);
  });
  return word.slice(0, start) + query;
}
