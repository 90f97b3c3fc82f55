/* HTML from templates. Each value is text unless a template has made it, so a name cannot become markup. */
import { escaped, markedName } from "../../listing-page.ts";

/** A piece of HTML. */
export interface Markup {
  readonly source: string;
}

/** A value in a template. False renders nothing. */
export type Content = Markup | string | number | false | readonly Content[];

/** The tag of templates. Attributes must be quoted. */
export function markup(parts: TemplateStringsArray, ...values: readonly Content[]): Markup {
  return { source: String.raw({ raw: parts }, ...values.map(sourceOf)) };
}

/** A key or a name, in which no character can be overlooked. */
export function shownName(name: string): Markup {
  return { source: `<bdi>${markedName(name)}</bdi>` };
}

function sourceOf(content: Content): string {
  if (content === false) return "";
  if (typeof content !== "object") return escaped(String(content));
  return "source" in content ? content.source : content.map(sourceOf).join("");
}
