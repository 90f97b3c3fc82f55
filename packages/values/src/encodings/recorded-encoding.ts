/* A dataset records the encoding in which programs use it, so that commands write nothing there that the programs cannot read. */
import { isUtf8 } from "node:buffer";
import { parseJson, VALUES_PROPERTY } from "@holdfast/item-store/internal";

/** The user property that binds commands. Any value but those of {@link RecordedEncoding} turns the check off. */
export const ENCODING_PROPERTY = "holdfast:encoding";

// The user property that binds the handles of programs. `encoding-record.ts` has its rules.
export { VALUES_PROPERTY };

/** The encodings that refuse some bytes. "structured" counts as "json", because it reads JSON too. */
export type RecordedEncoding = "json" | "text";

/** The encoding in which commands show the values of a dataset with these user properties. The record of the handles counts first. */
export function shownEncodingOf(user: Readonly<Record<string, string>>): string | undefined {
  return user[VALUES_PROPERTY] ?? user[ENCODING_PROPERTY];
}

/** The encoding against which commands check what they write, if any. */
export function recordedEncodingOf(user: Readonly<Record<string, string>>): RecordedEncoding | undefined {
  const [encoding, forCommands = "json"] = [shownEncodingOf(user), user[ENCODING_PROPERTY]];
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
