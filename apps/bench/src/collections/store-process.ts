/* Opens one store, and answers the name of a task with its figure. */
import { SeededRandom } from "@holdfast/memory-ports";
import { median, nextTurn } from "../contest.ts";
import { parentGone, say } from "../parent.ts";
import { peakBytes } from "../peak-memory.ts";
import { openStore, type Side } from "./stores.ts";
import { type KeyedUser, PAGE_LENGTH, userOf } from "./users.ts";

/** What the suite can ask for. */
export type Task = "fill" | "build" | "memory" | "put" | "find" | "page";

const BATCH_COUNT = 1000;

const side: Side = JSON.parse(process.argv[2] ?? "");
const callsCount = Number(process.argv[3]);
const { count } = side;
const store = await openStore(side);
const random = new SeededRandom(1);
let lastNumber = count;

const TASKS: Readonly<Record<Task, () => Promise<number>>> = {
  fill: () => elapsedMs(fill),
  build: () => elapsedMs(() => store.buildIndexes()),
  memory: async () => peakBytes() / 2 ** 20,
  put: () =>
    medianUs(
      () => (lastNumber += 1),
      (user) => store.put(user),
    ),
  find: () =>
    medianUs(anyNumber, async ({ key, value }) => {
      if ((await store.find(value.email))?.key !== key) throw new Error(`${value.email} was not found`);
    }),
  page: () =>
    medianUs(anyNumber, async ({ value: { team } }) => {
      if ((await store.best(team)).length !== PAGE_LENGTH) throw new Error(`the page of ${team} is not full`);
    }),
};

process.on("message", (task: Task) => void TASKS[task]().then((figure) => say(String(figure))));
say("ready");
await parentGone();
await store.close();

function anyNumber(): number {
  return random.u32() % count;
}

async function fill(): Promise<void> {
  for (let first = 0; first < count; first += BATCH_COUNT) {
    const length = Math.min(BATCH_COUNT, count - first);
    await store.batch(Array.from({ length }, (_, at) => userOf(first + at, count)));
  }
}

async function medianUs(choose: () => number, call: (user: KeyedUser) => Promise<unknown>): Promise<number> {
  const timesMs: number[] = [];
  while (timesMs.length < callsCount) {
    const user = userOf(choose(), count);
    timesMs.push(await elapsedMs(() => call(user)));
    await nextTurn();
  }
  return 1000 * median(timesMs);
}

async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
