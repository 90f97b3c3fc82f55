// node service.mjs FOLDER [NAME]: run it in several containers that mount the folder. They need no common network.
// One of them leads. "holdfast scan FOLDER --prefix instances/" lists those that are alive.
import { once } from "node:events";
import { hostname } from "node:os";
import { open } from "holdfast";

const [folder, name = hostname()] = process.argv.slice(2);
const stopping = new AbortController();
// The first process of a container gets only the signals that it handles.
for (const stop of ["SIGTERM", "SIGINT"]) process.on(stop, () => stopping.abort());

const db = await open(folder, { encoding: "text", volume: { name, lockLeaseMs: 2000 } });
const announce = (state) => db.put(`instances/${name}`, state, { ephemeral: true });

// After a long pause the others have given this instance up, and its item has ended.
db.on("rejoined", () => void announce("standing by"));
await announce("standing by");
console.log(`${name} stands by`);

await db.leader("service", lead, { signal: stopping.signal });
await db.close();

async function lead({ token, signal }) {
  await announce("leading");
  console.log(`${name} leads with token ${token}`);
  // The leader's work belongs here. Its signal aborts before another instance can lead.
  if (!signal.aborted) await once(signal, "abort");
  await announce("standing by");
}
