/*
 * Puts several mutations into one source file. Each edited function keeps its body and gets another one for each rule; a variable chooses
 * among them at each call.
 */
import { parseAst } from "rolldown/parseAst";
import { applyEdit, type Edit } from "./mutation.ts";

/** An edit and the rule that it breaks. */
export interface RuleEdit extends Edit {
  readonly rule: string;
}

interface Span {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the source in which an edit takes effect while `variable` holds the name of its rule.
 *
 * @throws Error if an edit does not match, or lies outside the body of a function.
 */
export function withSwitches(source: string, edits: readonly RuleEdit[], variable: string): string {
  const pending = new Set(edits);
  let switched = source;
  for (const { start, end } of outerBlocks(parseAst(source, { lang: "ts" })).reverse()) {
    const body = source.slice(start, end);
    const bodies = new Map<string, string>();
    for (const edit of edits.filter(({ text }) => body.includes(text))) {
      bodies.set(edit.rule, applyEdit(bodies.get(edit.rule) ?? body, edit));
      pending.delete(edit);
    }
    if (bodies.size === 0) continue;
    const branches = [...bodies].map(([rule, edited]) => `if (${variable} === "${rule}") ${edited} else `);
    switched = `${switched.slice(0, start)}{ ${branches.join("")}${body} }${switched.slice(end)}`;
  }
  const [missed] = pending;
  if (missed !== undefined)
    throw new Error(
      `no function of ${missed.file} contains \`${missed.text}\`: ${missed.rule} cannot be switched`,
    );
  return switched;
}

/** The blocks of a syntax tree that lie in no other block, in the order of the source. */
function outerBlocks(node: unknown): Span[] {
  if (typeof node !== "object" || node === null) return [];
  // Every node has its span.
  if ("type" in node && node.type === "BlockStatement") return [node as typeof node & Span];
  return Object.values(node)
    .flatMap(outerBlocks)
    .sort((a, b) => a.start - b.start);
}
