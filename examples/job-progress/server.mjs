// node server.mjs FOLDER [PORT]: each request starts a job for worker.mjs, and gets its progress and its result as lines of JSON.
// Try: curl -N -X POST 'http://127.0.0.1:3000/?below=20000000'
import { createServer } from "node:http";
import { open } from "holdfast";

const [folder, port = "3000"] = process.argv.slice(2);
const db = await open(folder);
const kept = { ageMs: 3_600_000, count: 1000 };
const primes = await db.queue("primes", { keepCompleted: kept, keepFailed: kept });

const server = createServer(async (request, response) => {
  if (request.method !== "POST") return void response.writeHead(405, { Allow: "POST" }).end();
  const send = (line) => response.write(`${JSON.stringify(line)}\n`);
  // If the client leaves, the waiting ends, and the job goes on.
  const leaving = new AbortController();
  const { signal } = leaving;
  response.once("close", () => leaving.abort());
  response.setHeader("Content-Type", "application/x-ndjson");
  try {
    const below = Number(new URL(request.url, "http://localhost").searchParams.get("below"));
    const { id } = await primes.add({ below });
    send({ id });
    for await (const event of primes.events({ id, signal }))
      if (event.type === "progress") send({ percent: event.progress });
    send({ result: await primes.waitUntilFinished(id, { signal }) });
  } catch (error) {
    if (!response.headersSent) response.statusCode = 500;
    if (!signal.aborted) send({ error: error.message });
  }
  response.end();
});
server.listen(Number(port), "127.0.0.1", () => console.log(`listening on port ${server.address().port}`));
