/* A *mistake* is a call whose arguments are valid, but which cannot do what its program means. It is refused before it has any effect. */
import { visible } from "@holdfast/environment/internal";

/** What is wrong with a call. */
export interface Mistake {
  readonly code: `mistake.${"transaction" | "migration" | "range" | "encoding" | "lifetime" | "snapshot"}`;
  /** The message after its subject. It ends with the advice. */
  readonly text: string;
}

/** The error for a mistake. @param subject - The call or the option, such as "put()". */
export function refusalOf({ code, text }: Mistake, subject: string): TypeError {
  return Object.assign(new TypeError(visible(`${subject} ${text}`)), { code });
}
