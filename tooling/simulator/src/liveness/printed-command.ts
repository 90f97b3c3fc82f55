/* Finds the command in the message of an error, as an operator who copies it would. */

/** A command that brings a volume back. */
export type OperatorCommand = { readonly text: string } & (
  | { readonly type: "fence-absent" }
  | { readonly type: "renew"; readonly fenced: ReadonlySet<bigint> }
);

const QUOTED = /"(holdfast [^"]+)"/g;
const FENCE_ABSENT = /^holdfast fence [^\s-]\S* --absent --yes$/;
const RENEW = /^holdfast renew(?: [^\s-]\S*(?: --fenced(?<rids>(?: [\da-f]{16})+))?)?$/;

/**
 * The last command that a message prints, if it is one of these. `holdfast grow` is not: no run stores enough to need it, so a volume
 * that keeps asking for it has lost its space.
 */
export function printedCommand(message: string): OperatorCommand | undefined {
  const text = [...message.matchAll(QUOTED)].at(-1)?.[1] ?? "";
  if (FENCE_ABSENT.test(text)) return { type: "fence-absent", text };
  const renewal = RENEW.exec(text);
  if (renewal === null) return undefined;
  const rids = renewal.groups?.["rids"]?.trim().split(" ") ?? [];
  return { type: "renew", text, fenced: new Set(rids.map((rid) => BigInt(`0x${rid}`))) };
}
