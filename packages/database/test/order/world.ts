/* A folder with a strict and a relaxed handle of everything, and another member, which serves, competes for ranges and evicts. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Durability } from "@holdfast/item-store";
import type { Volume } from "@holdfast/volume-node";
import { timeOptions } from "@holdfast/workplace/times";
import * as z from "zod";
import type { Collection, Database, Items, Queue } from "../../src/index.ts";
import type * as subject from "./subject.ts";

export type Subject = typeof subject;

export const MIB = 2 ** 20;

/** The datasets, of which the last has a limit. */
export const DATASETS = ["main", "named", "limited"] as const;

/** A record of the collection. */
export interface Player {
  readonly name: string;
  readonly points: number;
}

export function openPlayers(db: Pick<Database, "collection">): Promise<Collection<Player>> {
  return db.collection<Player>("players", {
    validator: z.object({ name: z.string().trim(), points: z.number() }),
    migrations: [{ name: "points", change: (player) => ({ points: 0, ...player }) }],
    indexes: { name: { fields: ["name"], unique: true }, points: { fields: ["points"] } },
  });
}

/** One way to each part of the database. */
export interface Handles {
  readonly holdfast: Subject;
  readonly db: Database<string>;
  readonly items: Readonly<Record<(typeof DATASETS)[number], Items<string>>>;
  readonly cache: InstanceType<Subject["KeyvHoldfast"]>;
  readonly sessions: InstanceType<Subject["SessionStore"]>;
  readonly limiter: InstanceType<Subject["LimitStore"]>;
  readonly queue: Queue;
  readonly players: Collection<Player>;
}

export interface World {
  readonly folder: string;
  readonly handles: readonly [Handles, Handles];
  readonly other: Volume;
  evict(): Promise<void>;
  /** Both members write a key in turn, until the range of the programs is served. The key lies before all that the programs read. */
  contend(): Promise<void>;
  end(): Promise<void>;
}

export async function newWorld(
  holdfast: Subject,
  maxSizeBytes: number = Infinity,
  backup?: string,
): Promise<World> {
  const parent = await mkdtemp(join(tmpdir(), "holdfast-order-"));
  const folder = join(parent, "data");
  await (await holdfast.open(folder)).close();
  const other = await holdfast.openVolume(join(folder, "volume.hf"), { ...timeOptions(), longValues: true });
  const openHandles = async (durability: Durability): Promise<Handles> => {
    const volume = { ...timeOptions(), listen: false, name: "program" } as const;
    const db = await holdfast.open(folder, {
      encoding: "text",
      independent: true,
      volume,
      maxSizeBytes,
      durability,
      backup: backup && join(parent, backup),
    });
    const named = await db.dataset("named", { encoding: "text", independent: true });
    const limited = await db.dataset("limited", {
      encoding: "text",
      limitBytes: 64 * MIB,
      independent: true,
    });
    const source = db as Database;
    const limiter = new holdfast.LimitStore(source, { prefix: "all" });
    limiter.init({ windowMs: 3_600_000 });
    const stores = {
      cache: new holdfast.KeyvHoldfast(source, { limitBytes: 2 ** 27 }),
      sessions: new holdfast.SessionStore(source),
      limiter,
    };
    await Promise.all([stores.cache.has("k"), stores.sessions.length(), limiter.get("k")]);
    return {
      holdfast,
      db,
      items: { main: db, named, limited },
      ...stores,
      queue: await db.queue("jobs"),
      players: await openPlayers(db),
    };
  };
  const handles = [await openHandles("strict"), await openHandles("relaxed")] as const;
  return {
    folder,
    handles,
    other,
    async evict() {
      for (const { rid, name } of (await other.status()).members)
        if (name === "program") await other.fence(rid, { force: true, operator: "test" });
    },
    async contend() {
      for (const name of ["main", "named"] as const) {
        const theirs = await other.dataset(name);
        for (let turn = 0; turn < 4; turn += 1) {
          await theirs.put("k0", "theirs");
          await handles[0].items[name].delete("k0");
        }
      }
    },
    async end() {
      for (const { db } of handles) await db.close();
      await other.close();
      await rm(parent, { recursive: true });
    },
  };
}
