// The application of `npm run soak -- pm2`. It is copied into an empty project, and uses the installed package as a user would.
import { appendFileSync } from "node:fs";
import express from "express";
import { rateLimit } from "express-rate-limit";
import session from "express-session";
import { open } from "holdfast";
import { HoldfastStore as LimitStore } from "holdfast/express-rate-limit";
import { HoldfastStore as SessionStore } from "holdfast/express-session";
import { createKeyv } from "holdfast/keyv";

const db = await open("./data");
const cache = createKeyv(db);
const jobs = await db.queue("jobs");
jobs.work(
  ({ data }) => {
    appendFileSync("runs.log", `${data.name}\n`);
    if (data.fails) throw new Error("this job fails on purpose");
  },
  { concurrency: 2 },
);

const app = express();
app.get("/pid", (_request, response) => response.json(process.pid));
app.post("/compute/:ms", (request, response) => {
  for (const end = performance.now() + Number(request.params.ms); performance.now() < end;);
  response.json(null);
});
app.get("/state", (_request, response, next) => state().then((facts) => response.json(facts), next));
app.post(
  "/visit/:client/:number",
  ({ params }, _response, next) => {
    appendFileSync("arrivals.log", `${params.client}/${params.number}\n`);
    next();
  },
  rateLimit({
    windowMs: 86_400_000,
    limit: 1e9,
    keyGenerator: (request) => request.params.client,
    store: new LimitStore(db),
  }),
  session({ secret: "for a trial", resave: false, saveUninitialized: false, store: new SessionStore(db) }),
  (request, response, next) => visit(request).then((counts) => response.json(counts), next),
);
const server = app.listen(Number(process.env.PORT), "127.0.0.1");

process.on("SIGINT", () => {
  // A busy connection would otherwise stay open for further requests.
  server.prependListener("request", (_, response) => response.setHeader("connection", "close"));
  server.close(() => void db.close().then(() => process.exit(0)));
});

async function visit(request) {
  const { client, number } = request.params;
  request.session.visits = (request.session.visits ?? 0) + 1;
  const page = `page/${number % 200}`;
  const cached = await cache.get(page);
  if (cached === undefined) await cache.set(page, page.repeat(100), 20_000);
  else if (cached !== page.repeat(100)) throw new Error(`the cache has another value for ${page}`);
  const total = await db.increment("total");
  const own = await db.transaction(async (transaction) => {
    const job = { name: `${client}/${number}`, fails: number % 100 === 0 };
    await transaction.in(jobs).add(job, { attempts: job.fails ? 2 : 10 });
    return await transaction.increment(`visits/${client}`);
  });
  return { session: request.session.visits, limit: request.rateLimit.used, own, total };
}

async function state() {
  const failed = (await jobs.failed()).map(({ data }) => data.name);
  return { total: await db.get("total"), counts: await jobs.counts(), failed };
}
