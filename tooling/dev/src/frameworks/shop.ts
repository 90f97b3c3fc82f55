/**
 * The module `shop.js` that every app has: a counter, a job for each visit, and writes that need a merge. It prints the events of its threads.
 * Each copy of it in a process opens the folder by itself, with a log of its own.
 */
export const SHOP = `
import { randomBytes } from "node:crypto";
import { open } from "holdfast";

const events = new Set();
function note({ event, err }) {
  events.add(event);
  if (/thread/.test(event)) console.log(event, err ?? "");
}
const volume = { log: { debug: note, info: note, warn: note, error: note } };

let opening;
export const shop = () =>
  (opening ??= open(process.env.DATA, { volume }).then(async (db) => {
    const mail = await db.queue("mail");
    mail.work(({ data }) => db.increment("sent/" + data.visit));
    return { db, mail };
  }));

const ACTIONS = {
  async visit({ db, mail }) {
    await mail.add({ visit: await db.increment("visits") });
    return {};
  },
  async totals({ db }) {
    const { processes } = await db.status();
    return { visits: await db.get("visits"), sent: await db.count({ prefix: "sent/" }), processes: processes.length };
  },
  async merge() {
    const db = await open(process.env.DATA + "-merges", { encoding: "bytes", volume });
    const value = randomBytes(1000);
    let count = 0;
    for (let left = 10; left > 0; count += 2000) {
      await Promise.all(Array.from({ length: 2000 }, () => db.put(randomBytes(8).toString("hex"), value)));
      if (events.has("compaction.thread-started") || events.has("compaction.no-thread")) left -= 1;
      if (count > 500_000) throw new Error("no merge has asked for a thread");
    }
    const missing = count - (await db.count());
    await db.close();
    return { missing };
  },
};

export const answer = async (url) => ACTIONS[new URL(url, "http://localhost").searchParams.get("do")](await shop());
`;
