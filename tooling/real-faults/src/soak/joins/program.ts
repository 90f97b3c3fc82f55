/* A process of `npm run soak -- joins`. It does what its parent sends, and answers each order. */
import type * as Holdfast from "holdfast";
import { measureMemory } from "../driver/memory.ts";

/** "open" keeps the database open, "visit" closes it after the writes. */
export type Order =
  | { readonly type: "open" | "visit"; readonly key: string }
  | { readonly type: "measure" | "resident" | "count" };

const [module = "", folder = ""] = process.argv.slice(2);
const { open } = (await import(module)) as typeof Holdfast;
let kept: Holdfast.Database | undefined;

process.on("disconnect", () => process.exit(0));
// A failure ends the process, and so the run.
process.on("message", (order: Order) => void obey(order).then((answer) => process.send?.({ answer })));
process.send?.({});

async function obey(order: Order): Promise<unknown> {
  if (order.type === "measure") return await measureMemory();
  if (order.type === "resident") return process.memoryUsage.rss();
  if (!("key" in order)) return await kept?.get("count");
  const db = kept ?? (await open(folder));
  await db.put(order.key, { at: Date.now() });
  await db.increment("count");
  if (order.type === "open") kept = db;
  else await db.close();
  return undefined;
}
