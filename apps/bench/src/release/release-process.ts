/* Starts one release on one store, closes the store, and says what that has cost. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";
import type { Side } from "../side.ts";
import { parentGone, say } from "../parent.ts";
import { peakBytes } from "../peak-memory.ts";
import { processorUs } from "../processor-time.ts";
import type { Sqlite } from "../shop/sqlite-store.ts";
import { AGENTS_COUNT, RARE_AGENT, type Release, RELEASES, type Ticket, ticketOf } from "./tickets.ts";

/** The figures of one start. */
export interface Cost {
  /** From the opening of the store until the records can be used. */
  readonly readyMs: number;
  /** From the opening until the end of `close`, so with the merges that the release has caused. */
  readonly processorMs: number;
  readonly peakMiB: number;
}

/** A store on which a release has started. */
interface Started {
  batch(tickets: readonly ReturnType<typeof ticketOf>[]): Promise<unknown>;
  /** The tickets that the last migration has changed, found by the index of agents. */
  countVips(): Promise<unknown>;
  close(): Promise<void>;
}

const BATCH_COUNT = 1000;

const { kind, module, folder, count }: Side = JSON.parse(process.argv[2] ?? "");
const release = RELEASES[Number(process.argv[3])];
if (release === undefined) throw new RangeError(`there is no release ${process.argv[3]}`);
const loaded = await import(pathToFileURL(module).href);

const [startMs, startUs] = [performance.now(), processorUs()];
const store =
  kind === "holdfast"
    ? await startCollection(loaded, release)
    : startTable(new loaded.default(join(folder, "tickets.db")), release);
const readyMs = performance.now() - startMs;
if (release === RELEASES[0]) await fill();
if (release === RELEASES.at(-1) && (await store.countVips()) !== count / AGENTS_COUNT)
  throw new Error(`${kind} has not migrated or indexed all tickets`);
await store.close();
const cost: Cost = { readyMs, processorMs: (processorUs() - startUs) / 1000, peakMiB: peakBytes() / 2 ** 20 };
say(JSON.stringify(cost));
await parentGone();

async function fill(): Promise<void> {
  for (let first = 0; first < count; first += BATCH_COUNT) {
    const length = Math.min(BATCH_COUNT, count - first);
    await store.batch(Array.from({ length }, (_, at) => ticketOf(first + at, count)));
  }
}

async function startCollection(
  { open }: typeof Holdfast,
  { indexes, migrations }: Release,
): Promise<Started> {
  const db = await open(folder);
  const tickets = await db.collection<Ticket>("tickets", { indexes, migrations });
  return {
    batch: (changes) => tickets.batch(changes),
    countVips: () => tickets.by("agent").count({ prefix: [RARE_AGENT], filter: ({ isVip }) => isVip }),
    close: () => db.close(),
  };
}

function startTable(db: Sqlite, { sql }: Release): Started {
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; BEGIN; ${sql}; COMMIT`);
  const insert = db.prepare("INSERT INTO tickets VALUES (?, ?, ?)");
  const vips = db.prepare("SELECT count(*) FROM tickets WHERE value ->> 'agent' = ? AND value ->> 'isVip'");
  return {
    batch: async (tickets) =>
      db
        .transaction((work) => work())
        .immediate(() => {
          for (const { key, value } of tickets) insert.run(key, value.at.getTime(), JSON.stringify(value));
        }),
    countVips: async () => vips.pluck().get(RARE_AGENT),
    close: async () => db.close(),
  };
}
