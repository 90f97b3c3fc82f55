/*
 * One of several processes on a database: for each line, it makes that many puts, one after the other.
 */
import { randomBytes } from "node:crypto";
import { parentGone, say } from "../parent.ts";
import { openDatabase } from "./databases.ts";

const [name = "", folder = ""] = process.argv.slice(2);
const db = await openDatabase(name, folder);
process.on("message", (count) => void write(Number(count)));
say("ready");
await parentGone();
await db.close();

async function write(count: number): Promise<void> {
  for (let index = 0; index < count; index += 1) {
    const value = randomBytes(75).toString("base64");
    await db.put(`item/${value.slice(0, 11)}`, value);
  }
  say("done");
}
