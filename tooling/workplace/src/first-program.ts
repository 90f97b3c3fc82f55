/*
 * The first program that runs beside the installed package saves the bytecode for all later ones. Left to chance, that may be a test
 * that makes one call. Each later process would then compile most of the library again.
 */
import { execFileSync } from "node:child_process";

const TEXT = `
  const [library, folder] = process.argv.slice(1);
  const { open } = require(library + "/dist/commonjs/index.js");
  async function use() {
    const db = await open(folder);
    const watcher = db.watch();
    await watcher.ready;
    await db.put("a", { at: new Date() });
    await db.batch(Array.from({ length: 3000 }, (_, index) => ({ key: "row/" + index, value: index })));
    await db.transaction(async (tx) => tx.put("b", await tx.get("a")));
    await db.increment("c");
    await Array.fromAsync(db.scan());
    await (await db.lock("a")).release();
    await (await db.objects("files")).put("a", "b");
    await (await db.collection("posts", { indexes: { name: { fields: ["name"] } } })).put("a", { name: "b" });
    const jobs = await db.queue("jobs");
    await jobs.add(1);
    await new Promise((resolve) => jobs.work(resolve));
    await db.snapshot("a");
    await db.status();
    await db.close();
  }
  use().then(() => open(folder)).then((db) => db.get("a").then(() => db.close()));`;

/** No time limit of Vitest covers the setup of a run. */
const LIMIT_MS = 300_000;

/** Makes the usual calls in `folder`, with the package in the folder `library`. */
export function runFirstProgram(library: string, folder: string): void {
  execFileSync(process.execPath, ["-e", TEXT, library, folder], {
    env: { ...process.env, NODE_OPTIONS: "" },
    timeout: LIMIT_MS,
  });
}
