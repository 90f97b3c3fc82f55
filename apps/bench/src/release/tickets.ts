/* The records of the suite, and the releases of their program. */
import { hash } from "node:crypto";
import type { CollectionMigration, IndexDeclarations } from "holdfast";

/** A record of about 600 bytes. Each release has some of these fields. */
export interface Ticket {
  readonly ref: string;
  readonly at: Date;
  readonly tags: readonly string[];
  readonly body: string;
  readonly assignee?: string;
  readonly agent?: string | undefined;
  readonly name?: string;
  readonly first?: string | undefined;
  readonly last?: string | undefined;
  readonly isVip?: boolean;
}

/** What one release declares, and the statements that do the same in SQLite. */
export interface Release {
  readonly title: string;
  readonly indexes: IndexDeclarations<Ticket>;
  readonly migrations: readonly CollectionMigration[];
  readonly sql: string;
}

/** So many agents share the tickets. */
export const AGENTS_COUNT = 200;

/** The agent whose tickets the third migration changes. */
export const RARE_AGENT = "a7";

const TAGS_COUNT = 5;

const RENAME = {
  name: "agent",
  change: ({ assignee, ...ticket }: Ticket): Ticket => ({ agent: assignee, ...ticket }),
};
const SPLIT = {
  name: "split",
  change: ({ name = "", ...ticket }: Ticket): Ticket => {
    const [first, last] = name.split(" ");
    return { first, last, ...ticket };
  },
};
const RARE = {
  name: "rare",
  change: (ticket: Ticket): Ticket => (ticket.agent === RARE_AGENT ? { isVip: true, ...ticket } : ticket),
};

const FIRST_INDEXES = { at: { fields: ["at"] } } as const;
const ALL_INDEXES = {
  ...FIRST_INDEXES,
  ref: { fields: ["ref"], unique: true },
  agent: { fields: ["agent", "at"] },
  tag: { fields: [{ path: "tags", each: true }, "at"] },
} as const;

/** The releases in their order. The first one stores the tickets. */
export const RELEASES: readonly Release[] = [
  {
    title: "load",
    indexes: FIRST_INDEXES,
    migrations: [],
    sql: "CREATE TABLE tickets (key TEXT PRIMARY KEY, at, value); CREATE INDEX at ON tickets (at, key)",
  },
  {
    title: "two migrations of all",
    indexes: FIRST_INDEXES,
    migrations: [RENAME, SPLIT],
    sql: `
      UPDATE tickets SET value = json_remove(json_set(value, '$.agent', value ->> 'assignee'), '$.assignee');
      UPDATE tickets SET value = json_remove(json_set(value,
        '$.first', substr(value ->> 'name', 1, instr(value ->> 'name', ' ') - 1),
        '$.last', substr(value ->> 'name', instr(value ->> 'name', ' ') + 1)), '$.name')`,
  },
  {
    title: `a migration of one in ${AGENTS_COUNT}`,
    indexes: FIRST_INDEXES,
    migrations: [RENAME, SPLIT, RARE],
    sql: `UPDATE tickets SET value = json_set(value, '$.isVip', json('true')) WHERE value ->> 'agent' = '${RARE_AGENT}'`,
  },
  {
    title: "three new indexes",
    indexes: ALL_INDEXES,
    migrations: [RENAME, SPLIT, RARE],
    sql: `
      CREATE UNIQUE INDEX ref ON tickets (value ->> 'ref');
      CREATE INDEX agent ON tickets (value ->> 'agent', at, key);
      CREATE TABLE tags AS SELECT DISTINCT tag.value AS tag, at, tickets.key FROM tickets, json_each(tickets.value, '$.tags') AS tag;
      CREATE INDEX tag ON tags (tag, at, key)`,
  },
  { title: "an unchanged start", indexes: ALL_INDEXES, migrations: [RENAME, SPLIT, RARE], sql: "" },
];

/** A ticket of the first release. Neither its key nor its indexed values have the order of the numbers. */
export function ticketOf(number: number, count: number): { readonly key: string; readonly value: Ticket } {
  const digits = hash("sha512", String(number));
  return {
    key: digits.slice(-16),
    value: {
      ref: digits.slice(0, 20),
      assignee: `a${number % AGENTS_COUNT}`,
      name: `F${number % 97} L${number % 89}`,
      at: new Date(1e12 + ((number * 7919) % count) * 1000),
      tags: Array.from({ length: TAGS_COUNT }, (_, at) => `t${digits.slice(3 * at, 3 * at + 3)}`),
      body: digits.repeat(3),
    },
  };
}
