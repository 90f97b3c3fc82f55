/* The durability of a process, as a status shows it. */
import type { Durability } from "@holdfast/item-store";
import type { MemberStatus } from "@holdfast/volume";

/** What a process has chosen, and what it gets. */
export interface ProcessDurability {
  /** "relaxed" once any of its handles has chosen that. */
  readonly durability: Durability;
  /** "strict" also where "relaxed" is not honoured. */
  readonly effectiveDurability: Durability;
}

/** From the notice of a member. */
export function durabilityOf({ relaxed }: MemberStatus): ProcessDurability {
  return {
    durability: relaxed === undefined ? "strict" : "relaxed",
    effectiveDurability: relaxed?.isHonoured === true ? "relaxed" : "strict",
  };
}

/** In words. */
export function durabilityText({
  durability = "strict",
  effectiveDurability = durability,
}: Partial<ProcessDurability>): string {
  return durability === effectiveDurability ? durability : "strict (relaxed is not honoured)";
}
