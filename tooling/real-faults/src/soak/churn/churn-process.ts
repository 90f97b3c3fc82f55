/* A process of `npm run soak -- churn`. Each request begins a session, reads a user, uses and ends other sessions, and adds a job. */
import { randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Holdfast from "holdfast";
import { measureMemory } from "../driver/memory.ts";

/** The users take about 12 MiB, and the sessions of two processes 8 MiB. */
const [USERS, LIVE_SESSIONS] = [12_000, 1800];
const USER = { profile: "p".repeat(1000) };
const SESSION = { cart: "c".repeat(3000) };
const JOB = { text: "t".repeat(1000) };

/** Requests come in bursts, which cost less processor time than single ones. */
const BURST = 20;

const [module = "", folder = "", rate = ""] = process.argv.slice(2);
const { open } = (await import(module)) as typeof Holdfast;
const db = await open(folder);
const mail = await db.queue("mail");
const lifetime = { expiresMs: Math.ceil((1000 * LIVE_SESSIONS) / Number(rate)) };
const sessions: string[] = [];
let [requestCount, jobCount] = [0, 0];

await db.batch(Array.from({ length: USERS }, (_, number) => ({ key: `user/${number}`, value: USER })));
mail.work(() => void (jobCount += 1), { concurrency: BURST });
process.on("disconnect", () => process.exit(0));
// A failure ends the process, and so the run.
process.on("message", () => void report());
process.send?.({});

for (let dueMs = performance.now(); ;) {
  await Promise.all(Array.from({ length: BURST }, request));
  dueMs = Math.max(dueMs + (1000 * BURST) / Number(rate), performance.now());
  await sleep(Math.max(0, dueMs - performance.now()));
}

async function request(): Promise<void> {
  const [key, number] = [`session/${randomUUID()}`, (requestCount += 1)];
  if (await db.has(key)) throw new Error(`${key} exists before it was put`);
  await db.put(key, SESSION, lifetime);
  sessions[number % LIVE_SESSIONS] = key;
  const other = sessions[randomInt(sessions.length)] ?? key;
  await db.getMany([key, other, `session/${randomUUID()}`, `user/${randomInt(USERS)}`]);
  await Promise.all([mail.add(JOB), number % 2 === 0 && db.delete(other)]);
}

async function report(): Promise<void> {
  const { user, system } = process.cpuUsage();
  process.send?.({ ...(await measureMemory()), requestCount, jobCount, processorMs: (user + system) / 1000 });
}
