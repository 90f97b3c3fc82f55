import { expect, test } from "vitest";
import {
  applySteps,
  findSerialOrder,
  type ItemState,
  type Life,
  NO_ITEMS,
  RandomStream,
  type SerialCall,
  type Step,
} from "../src/index.ts";

const ALL = { first: "a", final: "z" };
const NEVER = Infinity;

const call = (calledAt: number, answeredAt: number, ...steps: Step[]): SerialCall => ({
  title: "",
  calledAt,
  answeredAt,
  steps,
});
const put = (key: string, value: string, life: Life | "kept" = {}): Step => ({
  type: "put",
  key,
  value,
  life,
});
const get = (key: string, value?: string): Step => ({ type: "get", key, value });
const count = (found: number): Step => ({ type: "count", span: ALL, count: found });
const scan = (entries: Record<string, string>): Step => ({
  type: "scan",
  span: ALL,
  entries: Object.entries(entries),
});
const expiry = (endMs: number): SerialCall => call(endMs, endMs, { type: "expire", endMs });

const RESERVED = [call(0, 1, put("a", "held", { endMs: 10 })), expiry(10)];
const OWNED = [call(0, 1, put("a", "held", { owner: "o" })), call(5, 30, { type: "end-owner", owner: "o" })];
const RENEWAL = call(8, 20, get("a", "held"), put("a", "renewed"));

test.each([
  [
    "two bookings of which the second counts the first",
    [call(0, 9, count(0), put("a", "1")), call(1, 8, count(1), put("b", "2"))],
  ],
  ["a renewal that is answered after the end", [...RESERVED, RENEWAL, call(12, 21, get("a", "renewed"))]],
  [
    "a write without an answer that never takes effect",
    [call(0, NEVER, put("a", "1")), call(5, 6, count(0))],
  ],
  [
    "a deletion without an answer that takes effect late",
    [
      call(0, 1, put("a", "1")),
      call(2, NEVER, { type: "delete", key: "a" }),
      call(3, 4, count(1)),
      call(5, 6, count(0)),
    ],
  ],
  [
    "an item that is seen while its owner closes",
    [...OWNED, call(6, 7, get("a", "held")), call(8, 9, get("a"))],
  ],
  [
    "a put that keeps the lifetime",
    [...RESERVED, call(2, 3, put("a", "new", "kept")), call(11, 12, get("a"))],
  ],
])("the judge accepts %s", (_, calls) => {
  expect(findSerialOrder(calls).type).toBe("serial");
});

test.each([
  [
    "two bookings that both found the range empty",
    [call(0, 9, count(0), put("a", "1")), call(1, 8, count(0), put("b", "2"))],
  ],
  ["a renewal of an item that a reader has seen ended", [...RESERVED, RENEWAL, call(11, 12, get("a"))]],
  [
    "a reader that misses an item that was renewed in time",
    [...RESERVED, call(4, 5, put("a", "new")), call(3, 12, get("a"))],
  ],
  [
    "a write under an item whose end came before an old read",
    [...RESERVED, call(8, 20, get("a", "held"), put("b", "1")), call(11, 12, get("b"))],
  ],
  ["an item that is absent before its end", [...RESERVED, call(8, 9, get("a"))]],
  [
    "an item that comes back while its owner closes",
    [...OWNED, call(6, 7, get("a")), call(8, 9, get("a", "held"))],
  ],
  [
    "a scan that sees half of a batch",
    [call(0, 9, put("a", "1"), put("z", "2")), call(1, 8, scan({ z: "2" }))],
  ],
  [
    "a scan that sees an item, and misses one that ends later",
    [...RESERVED, call(2, 3, put("z", "2", { endMs: 15 })), expiry(15), call(5, 20, scan({ a: "held" }))],
  ],
  ["a value that nobody put", [call(0, 1, get("a", "1"))]],
])("the judge refuses %s", (_, calls) => {
  expect(findSerialOrder(calls).type).toBe("violation");
});

test("the judge agrees with a trial of all orders", () => {
  const verdicts = Array.from({ length: 1500 }, (_, seed) => {
    const calls = randomCalls(new RandomStream(BigInt(seed), "history"));
    const { type } = findSerialOrder(calls);
    expect(type, `seed ${seed}`).toBe(hasOrder(NO_ITEMS, calls) ? "serial" : "violation");
    return type;
  });

  expect(new Set(verdicts)).toEqual(new Set(["serial", "violation"]));
});

function hasOrder(state: ItemState, calls: readonly SerialCall[]): boolean {
  if (calls.every(({ answeredAt }) => answeredAt === NEVER)) return true;
  return calls.some((next) => {
    const after = calls.some(({ answeredAt }) => answeredAt < next.calledAt)
      ? undefined
      : applySteps(state, next.steps);
    return (
      after !== undefined &&
      hasOrder(
        after,
        calls.filter((other) => other !== next),
      )
    );
  });
}

/** Calls that are right in one order, with times that may contradict it. */
function randomCalls(random: RandomStream): readonly SerialCall[] {
  let state = NO_ITEMS;
  return Array.from({ length: 7 }, (_, index) => {
    const [read, written] = [random.chance(0.5) ? "a" : "b", random.chance(0.5) ? "a" : "b"];
    const reading = random.chance(0.5) ? get(read, state.items.get(read)?.value) : count(state.items.size);
    const writing =
      random.pick<Step>([
        put(written, `v${index}`),
        put(written, `v${index}`, { owner: "o" }),
        { type: "delete", key: written },
        { type: "end-owner", owner: "o" },
      ]) ?? reading;
    const steps =
      writing.type === "end-owner"
        ? [writing]
        : (random.pick([[reading], [writing], [reading, writing]]) ?? []);
    state = applySteps(state, steps) ?? state;
    const calledAt = index + random.range(-3, 2);
    return call(calledAt, random.chance(0.2) ? NEVER : calledAt + random.range(0, 4), ...steps);
  });
}
