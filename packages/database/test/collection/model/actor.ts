/* The calls that a peer makes when it is told to. */
import type {
  CollectionIndex,
  CollectionWorkOptions,
  IndexDeclarations,
  KeyedRecord,
  RecordChange,
} from "@holdfast/collection";
import type { Collection, Database } from "../../../src/index.ts";
import type { Subject } from "../../order/world.ts";
import type { Definition, Range, User, Value } from "./content.ts";

/** Work that passes all records. */
export type Pass =
  | { readonly indexes: Record<string, Definition> }
  | { readonly migration: "bonus" }
  | "rebuild";

/** A filter cannot be sent to a process, so a query lists the seats that it matches. */
export type Query = Range & { readonly wanted?: readonly bigint[] | undefined };

export type Actor = ReturnType<typeof actorOf>;

/** Processes get this function as text, so it uses no outer name. */
export function actorOf({ open }: Subject, die: () => void) {
  let db: Database | undefined;
  let users: Collection<User>;
  const run = async (pass: Pass, options: CollectionWorkOptions): Promise<unknown> => {
    if (pass === "rebuild") return await users.rebuild(options);
    const change = (user: User): User => ({
      ...user,
      points: user.points + 3,
      migrations: [...user.migrations, "bonus"],
    });
    const declared =
      "indexes" in pass
        ? {
            indexes: pass.indexes as IndexDeclarations<User>,
            migrations: [{ name: "bonus", upcoming: true } as const],
          }
        : { migrations: [{ name: pass.migration, change }] };
    const opened = await db?.collection<User>("users", { ...declared, ...options });
    // A peer keeps the indexes that it has declared.
    if ("indexes" in pass) users = opened ?? users;
    return opened;
  };
  const by = (index: string) => users.by(index) as CollectionIndex<User>;
  const filtered = <R extends Query>({ wanted, ...range }: R) => ({
    ...range,
    filter: wanted && ((user: User) => wanted.includes(user.seat)),
  });
  const write = (
    to: Pick<typeof users, "put" | "delete">,
    { key, value, ...lifetime }: RecordChange<User>,
  ): Promise<void> => (value === undefined ? to.delete(key) : to.put(key, value, lifetime));
  return {
    async open(folder: string, volume: object | undefined) {
      db = await open(folder, { volume });
      users = await db.collection<User>("users", { anyShape: true });
    },
    close: async () => await db?.close(),
    backup: async (file: string) => void (await db?.backup(file)),
    snapshot: async () => void (await users.snapshot("earlier")),
    rollback: () => users.rollback("earlier"),
    write: (change: RecordChange<User>) => write(users, change),
    insert: ({ key, value, ...lifetime }: RecordChange<User> & { value: User }) =>
      users.insert(key, value, lifetime),
    transact: async (changes: readonly RecordChange<User>[]) =>
      await db?.transaction(async (own) => {
        for (const change of changes) await write(own.in(users), change);
      }),
    deleteRange: (index: string, range: Range) =>
      users.by(index).deleteRange({ ...(range as object), all: true }),
    batch: (changes: readonly RecordChange<User>[]) => users.batch(changes),
    score: async (key: string) =>
      (await users.update(key, (user) => ({ ...user, points: user.points + 1 }))) !== undefined,
    expire: (key: string, expiresMs: number) => users.setLifetime(key, { expiresMs }),
    has: (key: string) => users.has(key),
    dropIndex: (name: string) => users.dropIndex(name),
    find: (index: string, values: readonly Value[]) => by(index).get(values),
    count: (index: string, range: Query) => by(index).count(filtered(range)),
    async scan(index: string, range: Query) {
      const records: KeyedRecord<User>[] = [];
      for await (const record of by(index).scan(filtered(range))) records.push(record);
      return records;
    },
    async keys(index: string, range: Range) {
      const keys: string[] = [];
      for await (const key of by(index).keys(range)) keys.push(key);
      return keys;
    },
    page: (index: string, range: Query & { limit: number; cursor: string }) =>
      by(index).page(filtered(range)),
    pageByKey: (range: Pick<Query, "wanted" | "reverse"> & { limit: number; cursor: string }) =>
      users.page(filtered(range)),
    async content() {
      const records = new Map<string, unknown>();
      for await (const { key, value } of users.scan())
        records.set(key, { value, expiresAtMs: (await users.lifetime(key))?.expiresAtMs });
      return { records, indexes: new Set((await users.indexes()).map(({ name }) => name)) };
    },
    check: () => users.check(),
    /** Resolves with the progress of the first step, and goes on. It dies after the second, unless it is killed before. */
    begin: (pass: Pass) =>
      new Promise<number>((resolve, reject) => {
        let stepsCount = 0;
        run(pass, {
          onProgress: ({ doneCount }) => ((stepsCount += 1) === 1 ? resolve(doneCount) : die()),
        }).catch(reject);
      }),
    /** Resolves with the progress of all steps. */
    async finish(pass: Pass) {
      const counts: number[] = [];
      await run(pass, { onProgress: ({ doneCount }) => void counts.push(doneCount) });
      return counts;
    },
  };
}
