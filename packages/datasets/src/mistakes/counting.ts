/* A counter is stored as decimal text, whatever the codec of its handle is. */
import { utf8 } from "@holdfast/environment/internal";
import type { Mistake } from "./mistake.ts";

const SAMPLE_COUNT = "12345678";

const UNREADABLE: Mistake = {
  code: "mistake.encoding",
  text: 'stores decimal text, which the codec of this handle does not read: count in a dataset with the encoding "json", or get and put in a transaction',
};

/** The mistake of counting through a handle with this encoding. All built-in encodings read counters. */
export function mistakeInCounting(
  encoding: string | { decode(bytes: Uint8Array): unknown },
): Mistake | undefined {
  if (typeof encoding === "string") return undefined;
  try {
    return String(encoding.decode(utf8.encode(SAMPLE_COUNT))) === SAMPLE_COUNT ? undefined : UNREADABLE;
  } catch {
    return UNREADABLE;
  }
}
