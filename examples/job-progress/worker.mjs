// node worker.mjs FOLDER: counts prime numbers for server.mjs. Start as many as you like.
import { setImmediate as nextTurn } from "node:timers/promises";
import { open, UnrecoverableError } from "holdfast";

const db = await open(process.argv[2]);
const primes = await db.queue("primes");

const worker = primes.work(async (job) => {
  const { below } = job.data;
  if (!Number.isInteger(below) || below < 1 || below > 1e9)
    throw new UnrecoverableError("below must be an integer from 1 to 1000000000");
  let count = 0;
  for (let number = 2; number < below; number += 1) {
    if (isPrime(number)) count += 1;
    if (number % 10_000 !== 0) continue;
    await job.updateProgress(Math.floor((100 * number) / below));
    // Progress is written only while the event loop runs.
    await nextTurn(undefined, { signal: job.signal });
  }
  return { count };
});
worker.on("completed", (job, { count }) => console.log(`${job.id} found ${count} primes`));
worker.on("failed", (job, error) => console.log(`${job.id} failed: ${error.message}`));

// The running job ends first. Under `npm start`, one Ctrl-C arrives twice, so the listener stays.
process.on("SIGINT", () => db.close());

function isPrime(number) {
  for (let divisor = 2; divisor * divisor <= number; divisor += 1) if (number % divisor === 0) return false;
  return true;
}
