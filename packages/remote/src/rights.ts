/*
 * What a key may do. A right names datasets, or with "store:" or "lock:" in front object stores or named locks; a final "*" stands for any
 * rest. Everything that no right names is denied.
 */
import { checkText, wrongType } from "@holdfast/environment/internal";
import { ClientError } from "./errors.ts";

/** The rights of a key, as they are written. */
export interface WrittenRights {
  /** The resources that the key may read: "main", "shop/*", "store:images". For "lock:jobs/*", this is the right to list the locks. */
  readonly read: readonly string[];
  /** The resources that the key may read and change. For locks, this is the right to acquire them. */
  readonly write: readonly string[];
  /** The resources that the key may also rename, destroy or roll back, including their snapshots and properties. */
  readonly manage: readonly string[];
}

/** What a call needs. A call on all names with a prefix needs the name `${prefix}*`, which only a right with a "*" covers. */
export interface Need {
  readonly access: keyof WrittenRights;
  readonly kind: "dataset" | "store" | "lock";
  /** Undefined: any right of this kind will do. */
  readonly name: string | undefined;
}

type Right = Need & { readonly name: string };

/** Rights in one list. Each call is compared with all of them. */
export const RIGHTS_MAX = 256;

/** Each access includes those before it. */
const ACCESSES: readonly Need["access"][] = ["read", "write", "manage"];

const RIGHT = /^(?:(?:store|lock):(?=.)[^*]{0,1024}|(?=.)[\w./-]{0,1024})\*?$/s;

/** The rights of one key. */
export class Rights {
  readonly client: string;
  readonly grants: WrittenRights;
  readonly #given: readonly Right[];

  constructor(client: string, { read, write, manage }: WrittenRights) {
    this.client = client;
    this.grants = { read: [...read], write: [...write], manage: [...manage] };
    this.#given = ACCESSES.flatMap((access) => this.grants[access].map((text) => parse(access, text)));
  }

  /** True for {@link ALL_RIGHTS}. */
  get isLocal(): boolean {
    return this === ALL_RIGHTS;
  }

  allows(need: Need): boolean {
    return this.#given.some(
      ({ access, kind, name }) =>
        kind === need.kind &&
        ACCESSES.indexOf(access) >= ACCESSES.indexOf(need.access) &&
        (need.name === undefined || covers(name, need.name)),
    );
  }

  /** @throws {@link ClientError} `ERR_HOLDFAST_CLIENT_DENIED` with the first right that is missing. */
  check(needs: readonly Need[]): void {
    const missing = needs.find((need) => !this.allows(need));
    if (missing === undefined) return;
    const { client } = this;
    const { access, kind, name = "*" } = missing;
    const right = kind === "dataset" ? name : `${kind}:${name}`;
    const message = `the key of "${client}" lacks the right to ${access} ${JSON.stringify(right)}`;
    throw new ClientError("ERR_HOLDFAST_CLIENT_DENIED", message, { client, access, right });
  }
}

/** The rights of a caller on the member's own host. It also makes the calls that no key allows. */
export const ALL_RIGHTS: Rights = new Rights("local", {
  read: [],
  write: [],
  manage: ["*", "store:*", "lock:*"],
});

/** The need to read. */
export function toRead(kind: Need["kind"], name: Need["name"]): Need {
  return { access: "read", kind, name };
}

/** The need to write. */
export function toWrite(kind: Need["kind"], name: Need["name"]): Need {
  return { access: "write", kind, name };
}

/** The need to manage. */
export function toManage(kind: Need["kind"], name: Need["name"]): Need {
  return { access: "manage", kind, name };
}

/** The name of a dataset, and with `recursive` the name that stands for all below it. */
export function subtreeOf(name: string, { recursive }: { readonly recursive: boolean }): readonly string[] {
  return recursive ? [name, `${name}/*`] : [name];
}

/** Accepts a list of rights. */
export function checkRights(what: string, rights: unknown): asserts rights is readonly string[] {
  if (!Array.isArray(rights)) throw wrongType(what, 'a list, like ["main", "shop/*"]', rights);
  if (rights.length > RIGHTS_MAX) throw new RangeError(`${what} has more than ${RIGHTS_MAX} rights`);
  for (const right of rights) {
    checkText(`each right of ${what}`, right);
    if (!RIGHT.test(right))
      throw new RangeError(
        `${what} has ${JSON.stringify(right)}, but a right is DATASET, store:NAME or lock:NAME, with "*" at its end only`,
      );
  }
}

function parse(access: Need["access"], text: string): Right {
  const kind = (["store", "lock"] as const).find((word) => text.startsWith(`${word}:`));
  return { access, kind: kind ?? "dataset", name: kind === undefined ? text : text.slice(kind.length + 1) };
}

function covers(pattern: string, name: string): boolean {
  return pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}
