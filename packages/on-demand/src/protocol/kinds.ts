/* Kinds of values that several messages of caches hold. */
import {
  type CacheWaitReason,
  OBJECT_LABEL_BYTES_MAX,
  OBJECT_NAME_BYTES_MAX,
} from "@holdfast/object-store/internal";
import { type Kind, string, uint } from "@holdfast/wire-format/internal";

/** The longest text of a failure, in UTF-16 units: room for a name and a sentence. */
export const TROUBLE_CHARACTERS_MAX = 1280;

/** The longest reason for which a listing leaves a name out: one sentence. */
export const LEFT_OUT_CHARACTERS_MAX = 160;

/** The ways in which a fetch fails. "gone" means that the object or its store was dropped. */
export type FailureKind =
  | "unavailable"
  | "denied"
  | "not-found"
  | "changed"
  | "invalid"
  | "digest"
  | "full"
  | "quarantined"
  | "device"
  | "gone";

/** The readers for which a member fetches: "none", its own ("reader"), or those of all members ("filler"). */
export type FetcherRole = "none" | "reader" | "filler";

export const objectName: Kind<string> = string(OBJECT_NAME_BYTES_MAX);
/** The server may put a sentence of its own before the text of a failure. */
export const troubleText: Kind<string> = string(2 * TROUBLE_CHARACTERS_MAX);
export const leftOutText: Kind<string> = string(LEFT_OUT_CHARACTERS_MAX);
/** Lines of header fields are ASCII, so their limit holds in bytes too. */
export const headerLines: Kind<string> = ascii(OBJECT_LABEL_BYTES_MAX);
export const failureText: Kind<string> = string(TROUBLE_CHARACTERS_MAX);
export const failureKind: Kind<FailureKind> = word([
  "unavailable",
  "denied",
  "not-found",
  "changed",
  "invalid",
  "digest",
  "full",
  "quarantined",
  "device",
  "gone",
]);
export const fetcherRole: Kind<FetcherRole> = word(["none", "reader", "filler"]);
export const reuse: Kind<"fresh" | "never"> = word(["fresh", "never"]);
export const waitReason: Kind<CacheWaitReason> = word(["no-fetcher", "origin", "space", "poison", "busy"]);

function ascii(bytesMax: number): Kind<string> {
  const text = string(bytesMax);
  const checked = (data: unknown): string => {
    const value = text.unpack(data);
    if (/\P{ASCII}/u.test(value)) throw new RangeError("not ASCII");
    return value;
  };
  return { kind: text.kind, pack: checked, unpack: checked };
}

/** One of some words, sent as its index. */
function word<const W extends string>(words: readonly W[]): Kind<W> {
  return {
    kind: `word(${words.join("|")})`,
    pack: (value) => uint.pack(words.indexOf(value)),
    unpack(data) {
      const value = words[uint.unpack(data)];
      if (value === undefined) throw new RangeError(`not one of ${words.join(", ")}`);
      return value;
    },
  };
}
