/* The durability of a process, as a status shows it. */
import type { Durability } from "@holdfast/item-store";
import type { MemberStatus } from "@holdfast/volume";

/** The durability that a process has requested, and the durability in effect. */
export interface ProcessDurability {
  /** "relaxed" once any of its handles has chosen that. */
  readonly durability: Durability;
  /** The durability in effect. It is "strict" if "relaxed" was requested but is not honoured. */
  readonly effectiveDurability: Durability;
}

/** Derives a process's durability from its member's status. */
export function durabilityOf({ relaxed }: MemberStatus): ProcessDurability {
  return {
    durability: relaxed === undefined ? "strict" : "relaxed",
    effectiveDurability: relaxed?.isHonoured === true ? "relaxed" : "strict",
  };
}

/** Formats the durability for display. */
export function durabilityText({
  durability = "strict",
  effectiveDurability = durability,
}: Partial<ProcessDurability>): string {
  return durability === effectiveDurability ? durability : "strict (relaxed is not honoured)";
}
