/* A dataset records the encoding in which programs use it, so that commands write nothing there that the programs cannot read. */
import { isUtf8 } from "node:buffer";
import { ENCODING_PROPERTY, VALUES_PROPERTY } from "@holdfast/item-store/internal";
import { parseJson } from "@holdfast/datasets/internal";

// The first binds commands, and the second the handles of programs. `encoding-record.ts` has the rules of the second.
export { ENCODING_PROPERTY, VALUES_PROPERTY };

/** What a handle with "text" tells commands. It does so even if it only reads, so this must not be "text", which binds handles too. */
export const TOLD_TEXT = "utf8";

/** Up to 0.7, the stores for sessions told commands "text". Their values are JSON, and programs read them so. */
const SESSION_DATASETS: ReadonlySet<string> = new Set(["express-session", "fastify-session"]);

type Properties = Readonly<Record<string, string>>;

/** The encodings that refuse some bytes. "structured" counts as "json", because it reads JSON too. */
export type RecordedEncoding = "json" | "text";

/** The record that binds the handles of a dataset, if it has one. */
export function boundEncodingOf(name: string, user: Properties): string | undefined {
  const isText = user[ENCODING_PROPERTY] === "text" && !SESSION_DATASETS.has(name);
  return user[VALUES_PROPERTY] ?? (isText ? "text" : undefined);
}

/** The encoding that commands were told. Any but a {@link RecordedEncoding} turns their check off. */
export function toldEncodingOf(user: Properties): string | undefined {
  return user[ENCODING_PROPERTY] === TOLD_TEXT ? "text" : user[ENCODING_PROPERTY];
}

/** The encoding in which commands show the values of a dataset with these user properties. The record of the handles counts first. */
export function shownEncodingOf(user: Properties): string | undefined {
  return user[VALUES_PROPERTY] ?? toldEncodingOf(user);
}

/** The encoding against which commands check what they write, if any. */
export function recordedEncodingOf(user: Properties): RecordedEncoding | undefined {
  const [encoding, forCommands = "json"] = [shownEncodingOf(user), toldEncodingOf(user)];
  if (forCommands !== "json" && forCommands !== "text") return undefined;
  return encoding === "json" || encoding === "text" ? encoding : undefined;
}

/** Why a program with this encoding could not read an item; undefined if it can. */
export function problemOfItem(
  encoding: RecordedEncoding,
  { key, value }: { readonly key: Uint8Array; readonly value?: Uint8Array | undefined },
): "key" | "value" | "json" | undefined {
  if (!isUtf8(key)) return "key";
  if (value === undefined) return undefined;
  if (!isUtf8(value)) return "value";
  try {
    if (encoding === "json") parseJson(value);
    return undefined;
  } catch {
    return "json";
  }
}
