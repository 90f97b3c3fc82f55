/* Five releases of an app. Each has its own schema, and calls all migrations so far at its start. */
import * as v from "valibot";
import { expect, test } from "vitest";
import * as z from "zod";
import type { RecordSchema } from "@holdfast/collection";
import { all, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";
import { collectWarnings } from "./warnings.ts";

const hash = (password: string) => `hash(${password})`;

const MIGRATIONS: Record<string, (user: Value) => Value> = {
  "add-rank": (user) => ({ rank: user.name.length > 3 ? "high" : "low", ...user }),
  "tel-to-phone": ({ tel, ...user }) => ({ phone: tel, ...user }),
  "add-currency": (user) => ({
    ...user,
    orders: user.orders.map((order: Value) => ({ ...order, currency: "EUR" })),
  }),
  "rank-to-level": ({ rank, ...user }) => ({ ...user, level: rank === "high" ? 2 : 1 }),
  "split-name": ({ name, ...user }) => ({ ...user, name: { first: name }, level: `L${user.level}` }),
};

function zodOf(release: number): RecordSchema {
  const currency = release >= 3 ? { currency: z.string() } : {};
  const price = z.number().transform((euros) => euros * 100);
  return z.object({
    name: release >= 5 ? z.object({ first: z.string() }) : z.string(),
    password: z.string().transform(hash),
    orders: z.array(z.object({ price, ...currency })),
    ...(release >= 2 ? { phone: z.string().default("") } : { tel: z.string().optional() }),
    ...(release >= 4 ? { level: release >= 5 ? z.string() : z.number() } : { rank: z.string() }),
    ...(release >= 3 && { visits: z.number().default(0) }),
  });
}

/** Here each new field is optional, so a record of an old shape is valid. */
function valibotOf(release: number): RecordSchema {
  const text = v.optional(v.string());
  const price = v.pipe(
    v.number(),
    v.transform((euros) => euros * 100),
  );
  return v.object({
    name: v.unknown(),
    password: v.pipe(v.string(), v.transform(hash)),
    orders: v.array(release >= 3 ? v.object({ price, currency: text }) : v.object({ price })),
    ...(release >= 2 ? { phone: v.optional(v.string(), "") } : { tel: text }),
    ...(release >= 4 ? { level: v.optional(v.unknown()) } : { rank: text }),
    ...(release >= 3 && { visits: v.optional(v.number(), 0) }),
  });
}

const FIRST_RECORDS = [
  { key: "ada", value: { name: "Ada", password: hash("a"), tel: "555-0100", orders: [{ price: 950 }] } },
  { key: "alan", value: { name: "Alan", password: hash("b"), orders: [] } },
];

const LAST_RECORDS = [
  {
    key: "ada",
    value: {
      name: { first: "Ada" },
      password: hash("a"),
      phone: "555-0100",
      orders: [{ price: 950, currency: "EUR" }],
      level: "L1",
      visits: 0,
    },
  },
  {
    key: "alan",
    value: { name: { first: "Alan" }, password: hash("b"), phone: "", orders: [], level: "L2", visits: 0 },
  },
];

test.for([zodOf, valibotOf])(
  "an installation that skips any releases ends with the same records (%#)",
  async (schemaOf) => {
    const db = await openHere(":memory:");
    collectWarnings();
    for (let subset = 0; subset < 16; subset += 1) {
      const releases = [1, 2, 3, 4].filter((release) => subset & (1 << (release - 1))).concat(5);
      const name = `users-${releases.join("")}`;
      const stored = await db.collection(name);
      await stored.batch(FIRST_RECORDS);

      for (const release of releases) {
        const users = await db.collection(name, { schema: schemaOf(release) });
        for (const [migration, change] of Object.entries(MIGRATIONS).slice(0, release))
          await users.migrate(migration, change);
      }

      expect({ name, records: await all(stored.scan()) }).toEqual({ name, records: LAST_RECORDS });
    }
  },
);
