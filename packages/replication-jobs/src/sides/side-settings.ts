/*
 * The options of the endpoints of ZFS and btrfs, as people write them: in a job, for a client of `replicate serve`, or for `replicate join`.
 *
 * The owner of a side decides on them. A client of `replicate serve`, or one whose key ssh confines, could otherwise have encrypted data sent
 * in clear, or its copy mounted at /etc.
 */
import { UsageError } from "@holdfast/text";
import type { LocalSide, SideAddress } from "./side-address.ts";

/** How one side is set up. Each has the name of its field. */
export interface SideSettings {
  readonly encrypted?: "raw" | "decrypt";
  readonly properties?: Readonly<Record<string, string>>;
  readonly compressed?: boolean;
  readonly confine?: boolean;
  /** The words before each command. */
  readonly "run-with"?: readonly string[];
}

/** The name of a setting. */
export type SideField = keyof SideSettings;

type Role = "source" | "target";
type Values = Readonly<Partial<Record<SideField, unknown>>>;
type Failure = (field: SideField, problem: string, cause?: unknown) => Error;

interface Setting {
  readonly types: readonly LocalSide["type"][];
  /** Undefined: both sides. */
  readonly role?: Role;
  readonly read: (value: unknown) => unknown;
}

/** All of them. */
export const SIDE_FIELDS = ["encrypted", "properties", "compressed", "confine", "run-with"] as const;

const SETTINGS: Readonly<Record<SideField, Setting>> = {
  encrypted: { types: ["zfs"], role: "source", read: readEncrypted },
  properties: { types: ["zfs"], role: "target", read: readProperties },
  compressed: { types: ["btrfs"], role: "source", read: readSwitch },
  confine: { types: ["btrfs"], role: "target", read: readSwitch },
  "run-with": { types: ["zfs", "btrfs"], read: readWords },
};

/** The settings of a side that this host serves. Refuses one that is for another kind of side. */
export function readSideSettings({ type }: LocalSide, values: Values, fail: Failure): SideSettings {
  const entries = givenFields(values).map((field) => {
    const { types } = SETTINGS[field];
    if (!types.includes(type)) throw fail(field, `it is for a side of ${types.join(" or ")}`);
    return [field, readField(field, values, fail)];
  });
  // Each reader gives the type of its field.
  return Object.fromEntries(entries) as SideSettings;
}

/** The settings of each side of a job. Refuses one that would reach neither side. */
export function readJobSettings(
  sides: Readonly<Record<Role, SideAddress>>,
  values: Values,
  fail: Failure,
): Readonly<Record<Role, SideSettings>> {
  const settings: Record<Role, SideSettings> = { source: {}, target: {} };
  for (const field of givenFields(values)) {
    const { role } = SETTINGS[field];
    const roles = role === undefined ? (["source", "target"] as const) : [role];
    const reached = roles.filter((each) => reaches(field, sides[each]));
    if (reached.length === 0) throw fail(field, whyUnreached(field, sides));
    for (const each of reached)
      settings[each] = { ...settings[each], [field]: readField(field, values, fail) };
  }
  return settings;
}

function givenFields(values: Values): readonly SideField[] {
  return SIDE_FIELDS.filter((field) => values[field] !== undefined);
}

function reaches(field: SideField, address: SideAddress): boolean {
  if (address.type === "tls" || (address.type === "ssh" && field === "run-with")) return false;
  return SETTINGS[field].types.includes((address.type === "ssh" ? address.side : address).type);
}

function whyUnreached(field: SideField, sides: Readonly<Record<Role, SideAddress>>): string {
  const { role, types } = SETTINGS[field];
  if (role === undefined)
    return 'it is for a side of zfs or btrfs on this host; an ssh:// side has "remote-command"';
  if (sides[role].type === "tls")
    return `the host that serves the ${role} decides on it: set it for this client in the file of "holdfast replicate serve"`;
  return `it is for a ${role} of ${types.join(" or ")}`;
}

function readField(field: SideField, values: Values, fail: Failure): unknown {
  try {
    return SETTINGS[field].read(values[field]);
  } catch (error) {
    throw error instanceof UsageError ? fail(field, error.message, error) : error;
  }
}

function readEncrypted(value: unknown): SideSettings["encrypted"] {
  if (value !== "raw" && value !== "decrypt") throw new UsageError('it must be "raw" or "decrypt"');
  return value;
}

/** A field that is true or false. @throws {@link UsageError} */
export function readSwitch(value: unknown): boolean {
  if (typeof value !== "boolean") throw new UsageError("it must be true or false");
  return value;
}

/** A map, or a list of NAME=VALUE as the command line has it. */
function readProperties(value: unknown): SideSettings["properties"] {
  if (typeof value !== "object" || value === null)
    throw new UsageError("it must have properties of ZFS, as in { compression: zstd }");
  const pairs = Array.isArray(value)
    ? value.map((text) => String(text).split(/=(.*)/s))
    : Object.entries(value);
  return Object.fromEntries(
    pairs.map(([name = "", setting]) => {
      if (!/^[a-z0-9][\w:.@-]*$/.test(name)) throw new UsageError(`"${name}" is not a ZFS property`);
      const text: unknown = typeof setting === "number" ? String(setting) : setting;
      if (typeof text !== "string" || text === "" || text.includes("\0"))
        throw new UsageError(`"${name}" needs a value as ZFS writes it, such as on, off or zstd`);
      return [name, text];
    }),
  );
}

/** Text with blanks between its words, or a list of words that may have blanks. */
function readWords(value: unknown): readonly string[] {
  const words: unknown = typeof value === "string" ? value.trim().split(/\s+/) : value;
  if (!Array.isArray(words) || words.length === 0 || !words.every(isWord))
    throw new UsageError('it must be a program with its arguments, as in "sudo -n"');
  return words;
}

function isWord(word: unknown): word is string {
  return typeof word === "string" && word !== "" && !word.includes("\0");
}
