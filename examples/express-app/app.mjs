// npx pm2 start app.mjs --instances 4: logins, a rate limit, a cache and jobs that all workers share, without Redis.
import { finished } from "node:stream";
import express from "express";
import { rateLimit } from "express-rate-limit";
import session from "express-session";
import { open } from "holdfast";
import { HoldfastStore as LimitStore } from "holdfast/express-rate-limit";
import { HoldfastStore as SessionStore } from "holdfast/express-session";
import { createKeyv } from "holdfast/keyv";

const { DATA = "./data", PORT = "3000", SECRET } = process.env;
const db = await open(DATA);
const cache = createKeyv(db);
const mail = await db.queue("mail");
mail.work(({ data }) => console.log(`mail to ${data.to}`), { concurrency: 4 });

const app = express();
app.use(rateLimit({ windowMs: 60_000, limit: 100, store: new LimitStore(db) }));
app.use(session({ secret: SECRET, resave: false, saveUninitialized: false, store: new SessionStore(db) }));

app.get("/", async (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  const users = (await cache.get("users")) ?? (await countUsers());
  response.json({ visits: request.session.visits, users });
});

app.post("/users/:name", async (request, response) => {
  const { name } = request.params;
  // The user and the job are stored together or not at all.
  const isNew = await db.transaction(async (transaction) => {
    if (await transaction.has(`user/${name}`)) return false;
    transaction.put(`user/${name}`, { sinceMs: Date.now() });
    await transaction.in(mail).add({ to: name });
    return true;
  });
  response.sendStatus(isNew ? 201 : 409);
});

// An event stream never ends by itself. This one ends when its browser leaves, or when this worker stops.
const stopping = new AbortController();
app.get("/mail/events", async (_, response) => {
  const events = mail.events({ signal: stopping.signal, whenAborted: "end" });
  finished(response, () => events.close());
  await events.ready;
  response.writeHead(200, { "content-type": "text/event-stream", connection: "close" }).flushHeaders();
  for await (const { type, id } of events) response.write(`event: ${type}\ndata: ${id}\n\n`);
  response.end();
});

const server = app.listen(Number(PORT), "127.0.0.1", () => console.log(`port ${server.address().port}`));

// pm2 sends SIGINT at a reload. Requests and jobs under way are finished first.
process.on("SIGINT", () => {
  // A busy connection would otherwise stay open for further requests.
  server.prependListener("request", (_, response) => response.setHeader("connection", "close"));
  // The server waits for every response. So end the streams, and cut the clients that hang.
  stopping.abort();
  setTimeout(() => server.closeAllConnections(), 5000);
  server.close(() => void db.close().then(() => process.exit(0)));
});

async function countUsers() {
  const count = await db.count({ prefix: "user/" });
  await cache.set("users", count, 10_000);
  return count;
}
