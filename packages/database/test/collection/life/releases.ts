/* The records and the releases of an app, as data that can be sent to a process. */

export interface Thing {
  /** The migrations that have changed it. One that ran twice stands twice. */
  readonly steps: readonly string[];
  /** The list of the program that wrote it. Those migrations leave it alone, as an upcoming entry promises. */
  readonly knows: readonly string[];
  /** No index takes an object. */
  readonly serial: number | object;
  readonly group: number;
  /** The validator refuses it. */
  readonly isBad?: true;
}

export interface Entry {
  readonly name: string;
  readonly state?: "upcoming" | "retired" | undefined;
  /** It changes only the records of this group. */
  readonly group?: number | undefined;
  /** It adds this to the serial. */
  readonly shift?: number | undefined;
  /** What it does wrong, and with which records. */
  readonly fault?: { readonly type: (typeof FAULTS)[number]; readonly keys: readonly string[] } | undefined;
  /** For each record, it writes an item or reads the collection "parts". It ignores a refusal. */
  readonly also?: "writes" | "reads" | undefined;
}

export interface Release {
  readonly list: readonly Entry[];
  readonly indexes?: readonly IndexName[] | undefined;
  readonly validates?: boolean | undefined;
  /** The collections that the same call declares before "things". */
  readonly others?: { readonly [Name in OtherName]?: Release } | undefined;
}

/** "parts" has a few records. "extras" has none, and is missing until a release creates it. */
export type OtherName = "parts" | "extras";

export type IndexName = keyof typeof INDEXES;

export const FAULTS = ["throws", "invalid", "unindexable", "twin"] as const;

export const INDEXES = {
  serial: { fields: ["serial"], unique: true },
  group: { fields: ["group"] },
  both: { fields: ["group", "serial"] },
} as const;

/** The function of a migration. Processes get it as text, so it uses no outer name. */
export function changed({ name, group, shift = 0, fault }: Entry, thing: Thing, key: string): Thing {
  if (thing.knows.includes(name) || (group ?? thing.group) !== thing.group) return thing;
  const serial = typeof thing.serial === "number" ? thing.serial + shift : thing.serial;
  const result = { ...thing, steps: [...thing.steps, name], serial };
  if (fault?.keys.includes(key) !== true) return result;
  if (fault.type === "throws") throw new Error("a typo");
  if (fault.type === "invalid") return { ...result, isBad: true };
  return { ...result, serial: fault.type === "twin" ? -0.5 : {} };
}
