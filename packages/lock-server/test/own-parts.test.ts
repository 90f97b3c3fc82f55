/* What a program's own store and tokens give the server is checked. */
import type { Clock } from "@holdfast/environment";
import { NAMED_LOCK_COMMANDS, NamesReport } from "@holdfast/lock-protocol/internal";
import { expect, test } from "vitest";
import { NamedLockServer, type NamedLockServerOptions } from "../src/index.ts";

const clock: Clock = { now: () => 0, wallMs: () => 0, at: () => () => {}, yield: () => Promise.resolve() };

const storeOf = (...leases: readonly unknown[]): NonNullable<NamedLockServerOptions["store"]> => ({
  list: () => Promise.resolve(leases as never),
  put: () => Promise.resolve(),
  remove: () => Promise.resolve(),
});

/** Serves one client, renews the tokens once, and resolves with the errors that have stopped the server. */
async function failuresWith(options: Partial<NamedLockServerOptions>): Promise<readonly string[]> {
  const failures: string[] = [];
  const onFatal = (error: unknown) => void failures.push(String(error));
  const server = new NamedLockServer({ term: 1n, clock, store: storeOf(), onFatal, ...options });
  const report = { term: 1n, member: "ada", leaseMs: 1000, held: [], isFirst: true, isLast: true };
  server.handle(7n, NAMED_LOCK_COMMANDS.reportNames, NamesReport.encode(report), () => {});
  await new Promise(setImmediate);
  server.renewTokens();
  await new Promise(setImmediate);
  return failures;
}

test.each([
  [{ rid: "7", member: "ada", leaseMs: 1000 }, "rid"],
  [{ rid: 7n, member: "ada", leaseMs: "1000" }, "leaseMs"],
  [{ rid: 7n, member: "ada" }, "leaseMs"],
])("a store that returns the lease %o stops the server, so that no lock ends early", async (lease, name) => {
  expect(await failuresWith({ store: storeOf(lease) })).toEqual([
    expect.stringContaining(`store.list()[0].${name} must be`),
  ]);
});

test.each([
  ["an empty range", { first: 5n, end: 5n }, "from 0 on, not 5 up to 5"],
  ["the same range twice", { first: 1n, end: 9n }, "from 9 on, not 1 up to 9"],
  ["numbers", { first: 1, end: 9 }, "two bigints"],
])("reserveTokens that gives %s stops the server", async (_, tokens, words) => {
  const reserveTokens = () => Promise.resolve(tokens as never);

  expect(await failuresWith({ reserveTokens })).toEqual([expect.stringContaining(words)]);
});
