// node service.mjs VOLUME [NAME]: run it in several containers that mount the folder of the volume. They need no common network.
// One of them leads. "holdfast scan VOLUME --prefix instances/" lists those that are alive.
import { once } from "node:events";
import { hostname } from "node:os";
import { openVolume } from "holdfast";

const [url, name = hostname()] = process.argv.slice(2);
const stopping = new AbortController();
const { signal } = stopping;
// The first process of a container gets only the signals that it handles.
for (const stop of ["SIGTERM", "SIGINT"]) process.once(stop, () => stopping.abort());

// An evicted instance exits, and the container's restart policy brings it back.
const volume = await openVolume(url, { name, lockLeaseMs: 2000, onLost: () => process.exit(5) });
try {
  const items = await volume.dataset();
  while (!signal.aborted) {
    await items.put(`instances/${name}`, "standing by", { ephemeral: true });
    console.log(`${name} stands by`);

    const leader = await volume.leader("service", { signal });
    await items.put(`instances/${name}`, "leading", { ephemeral: true });
    console.log(`${name} leads with token ${leader.token}`);
    // The leader's work belongs here. Its signal aborts before another instance can lead.
    if (!leader.signal.aborted) await once(leader.signal, "abort");
  }
} catch (error) {
  if (error.code !== "ERR_HOLDFAST_CANCELLED") throw error;
} finally {
  await volume.close();
}
