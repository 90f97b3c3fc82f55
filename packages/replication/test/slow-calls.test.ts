/* Sides whose calls go on after their signal has aborted, as a commit does. */
import { sleep, type TransferStep } from "@holdfast/environment";
import { ManualClock, MemoryDatasets } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import {
  connectEndpoint,
  type EndpointSession,
  replicate,
  type ReplicationOptions,
  type ReplicationReport,
  serveEndpoint,
} from "../src/index.ts";

const STALL_MS = 2000;

/** Datasets "a" and "b" whose snapshot "mon" has arrived, and "tue" has not. */
class World {
  readonly clock: ManualClock = new ManualClock();
  readonly source: MemoryDatasets = new MemoryDatasets({ name: "tank" });
  readonly target: MemoryDatasets = new MemoryDatasets({ name: "backup" });
  /** The snapshots that the target was asked to commit in "a". */
  readonly commits: string[] = [];

  static async start(): Promise<World> {
    const world = new World();
    for (const path of ["", "a", "b"]) world.source.create(path);
    await world.source.createSnapshots(["a", "b"], "mon");
    await world.run();
    await world.source.createSnapshots(["a", "b"], "tue");
    return world;
  }

  /** The next receive of "a" commits only when `over` resolves, whatever its signal says. */
  slowCommit(over: () => Promise<void>): void {
    const receive = this.target.receive.bind(this.target);
    this.target.receive = async (path, step, stream) => {
      const pieces: Uint8Array[] = [];
      for await (const piece of stream) pieces.push(piece);
      if (path === "a" && this.commits.push(step.to.name) === 1) await over();
      await receive(path, step, streamOf(pieces));
    };
  }

  async run(options: Partial<ReplicationOptions> = {}): Promise<ReplicationReport> {
    const { source, target, clock } = this;
    const work = replicate({ source, target, clock, job: "test", stallMs: STALL_MS, ...options }).result;
    const waiting = new Set([work]);
    const done = (): void => waiting.clear();
    work.then(done, done);
    while (waiting.size > 0) await clock.advance(500);
    return work;
  }
}

async function* streamOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}

/** As over a network, an aborted request ends at once for the client, and the other host may not notice. */
function sessionWith(endpoint: MemoryDatasets): EndpointSession {
  const { handle, handleStream } = serveEndpoint({ endpoint, rights: "write" });
  const until = <T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> =>
    new Promise((resolve, reject) => {
      signal?.addEventListener("abort", () => reject(signal.reason));
      work.then(resolve, reject);
    });
  return {
    request(command, body, signal) {
      const answer: PromiseWithResolvers<Uint8Array> = Promise.withResolvers();
      handle(7n, command, body, (_, bytes) => answer.resolve(bytes));
      return until(signal, answer.promise);
    },
    async requestStream(command, body, { source = streamOf([]), signal } = {}) {
      const request = { rid: 7n, command, body, stream: source, signal: new AbortController().signal };
      const answer = await until(signal, handleStream(request));
      return { body: answer.body, stream: (answer.stream ?? streamOf([])) as AsyncGenerator<Uint8Array> };
    },
    close() {},
  };
}

const statesOf = ({ outcomes }: ReplicationReport): string[] => outcomes.slice(1).map(({ state }) => state);

test.each(["local", "remote"])("a commit that outlasts stallMs is not applied twice (%s)", async (kind) => {
  const world = await World.start();
  world.slowCommit(() => sleep(world.clock, 2 * STALL_MS));
  const target = kind === "local" ? world.target : await connectEndpoint(sessionWith(world.target));

  const report = await world.run({ target });

  expect(world.commits).toEqual(["tue"]);
  expect(report.outcomes[1]).toMatchObject({ state: "replicated", snapshotsCount: 1 });
  expect(world.source.holdsCount).toBe(0);
});

test("a receive that does not end fails only its dataset, whose snapshots stay held", async () => {
  const world = await World.start();
  world.slowCommit(() => Promise.withResolvers<void>().promise);

  const report = await world.run();

  expect(statesOf(report)).toEqual(["failed", "replicated"]);
  expect(report.outcomes[1]?.reason).toContain(
    "the stream of tank/a@tue was told to stop, but has gone on for 2 s",
  );
  expect(world.commits).toEqual(["tue"]);
  expect(world.source.holdsCount).toBe(2);
});

test.each(["stalled", "cancelled"])("the next run does not repeat the commit of a %s run", async (kind) => {
  const world = await World.start();
  const [commit, ender] = [Promise.withResolvers<void>(), new AbortController()];
  world.slowCommit(() => {
    if (kind === "cancelled") ender.abort();
    return commit.promise;
  });
  await world.run({ attempts: 1, signal: ender.signal });
  world.clock.at(world.clock.now() + STALL_MS / 2, () => commit.resolve());

  const report = await world.run({ attempts: 1 });

  expect(world.commits).toEqual(["tue"]);
  expect(report.isInSync).toBe(true);
});

test.each([
  ["protect", "local"],
  ["settle", "local"],
  ["protect", "remote"],
  ["settle", "remote"],
])("a slow %s is not overtaken by a later hold or release (%s)", async (slow, kind) => {
  const world = await World.start();
  const calls: string[] = [];
  world.source.before = async (call, path) => {
    if (path !== "a" || (call !== "protect" && call !== "settle")) return;
    calls.push(call);
    if (call !== slow || calls.includes("over")) return;
    await sleep(world.clock, 2 * STALL_MS);
    calls.push("over");
  };
  const source = kind === "local" ? world.source : await connectEndpoint(sessionWith(world.source));

  const report = await world.run({ source });

  expect(calls[calls.indexOf(slow) + 1]).toBe("over");
  expect(report.isInSync).toBe(true);
  expect(world.source.holdsCount).toBe(0);
});

test("a send that never answers does not keep its dataset from being tried again", async () => {
  const world = await World.start();
  let sendsCount = 0;
  world.source.before = (call, path) =>
    call === "send" && path === "a" && (sendsCount += 1) === 1
      ? Promise.withResolvers<void>().promise
      : undefined;

  expect(statesOf(await world.run())).toEqual(["replicated", "replicated"]);
});

test("a served side refuses a step that was planned before the last one arrived", async () => {
  const world = await World.start();
  await world.source.createSnapshots(["a"], "wed");
  const versions = (await world.source.dataset("a"))?.versions.filter(({ kind }) => kind === "snapshot");
  const [tue, wed] = [1, 2].map((at) => ({ from: versions?.[0], through: [], to: versions?.[at] }));
  world.slowCommit(async () => {});
  const target = await connectEndpoint(sessionWith(world.target));
  const receive = (step: TransferStep): Promise<void> =>
    target.receive("a", step, world.source.send("a", step));
  await receive(tue as TransferStep);

  await expect(receive(wed as TransferStep)).rejects.toThrow("backup/a has received tue");
  expect(world.commits).toEqual(["tue"]);
});

test("a receive that stalls and obeys its signal is repeated, and leaves no hold", async () => {
  const world = await World.start();
  world.target.receive = (_path, _step, _stream, signal) => sleep(world.clock, 100 * STALL_MS, signal);

  const { outcomes } = await world.run({ attempts: 2 });

  expect(outcomes[1]?.reason).toBe("the stream of tank/a@tue made no progress for 2 s");
  expect(world.source.holdsCount).toBe(0);
});
