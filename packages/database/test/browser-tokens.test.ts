/* Cursors and positions that come back from a browser, and subscriptions that it leaves. */
import { getEventListeners } from "node:events";
import { HoldfastError, isRangeError } from "@holdfast/environment";
import { describe, expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { all, openHere } from "./stage.ts";

type Use = (db: Database, token: string) => Promise<unknown>;

const indexes = { email: { fields: ["email"] } } as const;

const TOKENS: readonly (readonly [string, string, Use])[] = [
  [
    "a page of records",
    "cursor",
    async (db, cursor) => (await db.collection("users")).page({ limit: 1, cursor }),
  ],
  [
    "a page of an index",
    "cursor",
    async (db, cursor) => (await db.collection("users", { indexes })).by("email").page({ limit: 1, cursor }),
  ],
  ["a list of jobs", "cursor", async (db, cursor) => (await db.queue("mail")).list("failed", { cursor })],
  ["a watch of items", "from", async (db, from) => db.watch({ from }).ready],
  ["a watch of records", "from", async (db, from) => (await db.collection("users")).watch({ from }).next()],
];

const KEYS: typeof TOKENS = [
  ["a page of items", "after", (db, after) => db.page({ limit: 1, after })],
  ["a page of items in reverse", "before", (db, before) => db.page({ limit: 1, reverse: true, before })],
  ["the failed jobs", "after", async (db, after) => (await db.queue("mail")).failed({ after })],
  ["a list of objects", "after", async (db, after) => all((await db.objects("files")).list({ after }))],
];

const refusalOf = (use: Use, db: Database, token: unknown): Promise<unknown> =>
  use(db, token as string).catch((error: unknown) => error);

test.each(TOKENS)("a mangled token for %s is a RangeError with a code", async (_name, option, use) => {
  const db = await openHere(":memory:");

  for (const token of [
    "abc",
    "undefined",
    "failed:0:q%2F%",
    `failed:0:q%2Ff%2F${"a".repeat(5000)}`,
    "\uD800",
  ]) {
    const error = await refusalOf(use, db, token);

    expect([isRangeError(error), error instanceof HoldfastError]).toEqual([true, true]);
    expect(JSON.parse(JSON.stringify(error))).toMatchObject({
      code: "ERR_HOLDFAST_CURSOR_INVALID",
      category: "usage",
      message: expect.stringContaining(option),
      facts: { option },
    });
  }
});

test.each([...TOKENS, ...KEYS])(
  "what a query parser makes of a token for %s has that code too",
  async (_name, option, use) => {
    const db = await openHere(":memory:");

    for (const token of [["a", "b"], 2, { a: "b" }, Object.create(null)])
      expect(await refusalOf(use, db, token)).toMatchObject({
        code: "ERR_HOLDFAST_CURSOR_INVALID",
        facts: { option },
      });
  },
);

test("another wrong option remains a bug of the program", async () => {
  const db = await openHere(":memory:");

  expect(await db.page({ limit: -1, after: "a" }).catch((error: unknown) => error)).not.toBeInstanceOf(
    HoldfastError,
  );
});

interface Options {
  readonly signal: AbortSignal;
  readonly whenAborted?: "end";
}

interface Source {
  follow(options: Options): AsyncIterableIterator<unknown> & { readonly ready: Promise<unknown> };
  change(): Promise<unknown>;
}

const SOURCES: readonly (readonly [string, (db: Database) => Promise<Source>])[] = [
  [
    "a watch of items",
    async (db) => ({
      follow: (options) => db.watch(options),
      change: () => db.batch(["a", "b"].map((key) => ({ key }))),
    }),
  ],
  [
    "a watch of records",
    async (db) => {
      const users = await db.collection("users");
      return {
        follow: (options) => users.watch(options),
        change: () => users.batch(["a", "b"].map((key) => ({ key, value: {} }))),
      };
    },
  ],
  ...[undefined, "job"].map(
    (id) =>
      [
        `a stream of ${id === undefined ? "all jobs" : "one job"}`,
        async (db: Database): Promise<Source> => {
          const mail = await db.queue("mail");
          await mail.add(1, { id: "job" });
          return {
            follow: (options) => mail.events({ ...options, id }),
            change: async () => void mail.work(() => {}),
          };
        },
      ] as const,
  ),
];

describe.each(SOURCES)("%s", (_name, sourceOf) => {
  test.each(["before its start", "during its start", "while it waits", "between two events"])(
    "simply ends at a signal that aborts %s",
    async (moment) => {
      const source = await sourceOf(await openHere(":memory:"));
      const leaving = new AbortController();
      if (moment === "before its start") leaving.abort();
      const stream = source.follow({ signal: leaving.signal, whenAborted: "end" });
      if (moment === "during its start") leaving.abort();
      await stream.ready;
      if (moment === "between two events") {
        await source.change();
        await stream.next();
        leaving.abort();
      }

      const rest = all(stream);
      setImmediate(() => leaving.abort());

      expect(await rest).toEqual([]);
      expect(getEventListeners(leaving.signal, "abort")).toEqual([]);
    },
  );

  test("throws at its signal by default", async () => {
    const leaving = new AbortController();
    const stream = (await sourceOf(await openHere(":memory:"))).follow({ signal: leaving.signal });
    await stream.ready;

    leaving.abort();

    await expect(all(stream)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  });
});

test("a watch that has ended before its start keeps its given position, and still refuses a mangled one", async () => {
  const db = await openHere(":memory:");
  const from = await db.watch().ready;
  const ended = { signal: AbortSignal.abort(), whenAborted: "end" } as const;

  expect(await db.watch({ ...ended, from }).ready).toBe(from);
  expect(await all(db.watch(ended).pages())).toEqual([]);
  await expect(all(db.watch({ ...ended, from: "abc" }))).rejects.toThrow(RangeError);
});
