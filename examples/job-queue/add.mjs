// node add.mjs VOLUME NAME [DURATION_MS]: adds a job for worker.mjs.
import { openVolume } from "holdfast";

const [url, name, durationMs = "1000"] = process.argv.slice(2);
const volume = await openVolume(url);
try {
  const items = (await volume.dataset()).as("json");
  // Keys sort as text, so numbers of equal length keep the jobs in order.
  const id = String(await items.increment("last-job")).padStart(12, "0");
  await items.put(`queue/job/${id}`, { name, durationMs: Number(durationMs) });
  console.log(`added ${name}`);
} finally {
  await volume.close();
}
