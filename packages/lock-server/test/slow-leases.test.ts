import { type Clock, SILENT_LOGGER } from "@holdfast/environment/internal";
import { NAMED_LOCK_COMMANDS, NameClaim, NamesReport } from "@holdfast/lock-protocol/internal";
import { expect, test } from "vitest";
import { NamedLockServer } from "../src/index.ts";

const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

function steppedClock() {
  const timers = new Set<{ readonly atMs: number; readonly action: () => void }>();
  let nowMs = 0;
  const clock: Clock = {
    now: () => nowMs,
    wallMs: () => nowMs,
    at(atMs, action) {
      const timer = { atMs, action };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
    yield: () => Promise.resolve(),
  };
  const pass = async (ms: number): Promise<void> => {
    await settled();
    nowMs += ms;
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.action();
    await settled();
  };
  return { clock, pass };
}

test("a client gets its lease although the store takes longer than that lease to record it", async () => {
  const { clock, pass } = steppedClock();
  const [recorded, answers, removed]: [PromiseWithResolvers<void>, number[], bigint[]] = [
    Promise.withResolvers(),
    [],
    [],
  ];
  const store = {
    list: async () => [],
    put: () => recorded.promise,
    remove: async (rid: bigint) => void removed.push(rid),
  };
  const server = new NamedLockServer({ term: 1n, clock, store });
  const report = { term: 1n, member: "ada", leaseMs: 1000, held: [], isFirst: true, isLast: true };

  server.handle(7n, NAMED_LOCK_COMMANDS.reportNames, NamesReport.encode(report), (error) =>
    answers.push(error),
  );
  for (let count = 0; count < 3; count += 1) await pass(2000);
  recorded.resolve();
  await pass(0);
  expect([answers, removed]).toEqual([[0], []]);

  await pass(2000);
  expect(removed).toEqual([7n]);
});

test("a lock does not wait without a word for the lease of a client that never reports", async () => {
  const { clock, pass } = steppedClock();
  const warnings: object[] = [];
  const store = {
    list: async () => [{ rid: 6n, member: "bob", leaseMs: 30_000 }],
    put: async () => {},
    remove: async () => {},
  };
  const server = new NamedLockServer({
    term: 2n,
    clock,
    store,
    log: { ...SILENT_LOGGER, warn: (facts) => void warnings.push(facts) },
  });
  const ask = (command: number, body: Uint8Array = new Uint8Array()): void =>
    server.handle(7n, command, body, () => {});
  const renewFor = async (seconds: number): Promise<void> => {
    for (let count = 0; count < seconds; count += 1) {
      ask(NAMED_LOCK_COMMANDS.renewNames);
      await pass(1000);
    }
  };
  ask(
    NAMED_LOCK_COMMANDS.reportNames,
    NamesReport.encode({ term: 2n, member: "ada", leaseMs: 5000, held: [], isFirst: true, isLast: true }),
  );
  await renewFor(2);
  ask(
    NAMED_LOCK_COMMANDS.claimName,
    NameClaim.encode({ id: 1, name: "z", mode: "exclusive", mayWait: true, holding: [] }),
  );

  await renewFor(10);
  expect(warnings).toEqual([]);
  await renewFor(10);
  expect(warnings).toEqual([{ event: "calls.wait", awaited: expect.stringContaining("which end in 19 s") }]);
});
