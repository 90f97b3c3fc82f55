/* The member that all clients use: `member-process URL`. It says its address and their keys. */
import { makeClientKey, openVolume } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { tellIdleCosts } from "./idle-costs.ts";
import { ITEMS_COUNT, type Meeting } from "./orders.ts";

const [url = ""] = process.argv.slice(2);
const volume = await openVolume(url);
const main = await volume.dataset();
const value = "v".repeat(100);
await main.batch(Array.from({ length: ITEMS_COUNT }, (_, index) => ({ key: `item/${index}`, value })));
await main.put("long", new Uint8Array(1 << 20));
const keys = { crowd: makeClientKey("crowd"), greedy: makeClientKey("greedy") };
const { address } = await volume.serveClients({
  listen: "tls://127.0.0.1:0",
  clients: [
    { key: keys.crowd, write: ["*", "lock:*"], connections: 4096 },
    { key: keys.greedy, write: ["main"], connections: 8 },
  ],
});
tellIdleCosts();
process.on("message", (line) => line === "peak" && say(String(1024 * process.resourceUsage().maxRSS)));
say(JSON.stringify({ address, keys } satisfies Meeting));
await parentGone();
await volume.close();
