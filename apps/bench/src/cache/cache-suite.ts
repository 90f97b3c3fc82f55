/*
 * Many readers want one object that no cache holds yet: through the library, through `holdfast serve`, and through nginx.
 */
import { join } from "node:path";
import { MIB } from "@holdfast/environment/internal";
import { generatedContent, startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import { makeVolume, type ObjectStore, openVolume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { type Measure, measureRow, median, type Row } from "../contest.ts";
import { type Nginx, withNginx } from "../peers/nginx.ts";
import { withDirectory } from "../scratch.ts";
import { type Order, STORE } from "./orders.ts";
import { withServe } from "./with-serve.ts";

/** Work of the cache suite. */
export interface CacheSizes {
  readonly objectMiB: number;
  /** In all processes together. */
  readonly readers: number;
  readonly processes: number;
  /** Counted runs of each contestant. */
  readonly rounds: number;
  /** The command as it is installed; by default the compiled one, which starts more slowly. */
  readonly command?: string | undefined;
}

/** Enough for the round that only compiles the code. */
const WARM_UP_MIB = 64;

const FIGURES = [
  { key: "totalMs", title: "until the last byte", unit: "ms", goals: { nginx: 1 } },
  { key: "firstByteMs", title: "median wait for the first byte", unit: "ms", goals: {} },
  { key: "fetchedMiB", title: "sent by the origin", unit: "MiB", goals: {} },
] as const;

type Outcome = Readonly<Record<(typeof FIGURES)[number]["key"], number>>;

interface Arena extends CacheSizes {
  readonly origin: TestOrigin;
  readonly store: ObjectStore;
  readonly children: readonly Program[];
  readonly serveUrl: string;
  readonly nginx: Nginx | undefined;
}

/** Measures the cache rows. */
export function measureCache(sizes: CacheSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const url = join(directory, "volume.hf");
    await makeVolume(url, { sizeBytes: BigInt((3 * sizes.objectMiB + 64 * sizes.processes) * MIB) });
    const volume = await openVolume(url);
    const origin = await startTestOrigin();
    const children: Program[] = [];
    try {
      const store = await volume.objects(STORE, { origin: origin.url });
      while (children.length < sizes.processes)
        children.push((await startProgram("cache/readers-process.js", [url])).child);
      return await withNginx(origin.url, (nginx) =>
        withServe({ volumeUrl: url, command: sizes.command }, (serveUrl) =>
          measureRounds({ ...sizes, origin, store, children, serveUrl, nginx }),
        ),
      );
    } finally {
      await Promise.all(children.map((child) => child.stop("disconnect")));
      await origin.close();
      await volume.close();
    }
  });
}

async function measureRounds(arena: Arena): Promise<readonly Row[]> {
  const { rounds, objectMiB, readers, serveUrl, nginx } = arena;
  const outcomes: Record<"library" | "serve" | "nginx", Outcome[]> = { library: [], serve: [], nginx: [] };
  for (let round = 0; round <= rounds; round += 1) {
    const sizeBytes = MIB * (round === 0 ? Math.min(objectMiB, WARM_UP_MIB) : objectMiB);
    outcomes.library.push(await rush(arena, { name: `library-${round}`, sizeBytes, base: undefined }));
    outcomes.serve.push(await rush(arena, { name: `serve-${round}`, sizeBytes, base: serveUrl }));
    if (nginx !== undefined)
      outcomes.nginx.push(await rush(arena, { name: `nginx-${round}`, sizeBytes, base: nginx.url }));
  }
  const rows = (["library", "serve"] as const).flatMap((way) =>
    FIGURES.map(({ key, title, unit, goals }) =>
      measureRow({
        row: `${readers} readers of ${objectMiB} MiB, ${way}: ${title}`,
        unit,
        goals,
        isLowerBetter: true,
        runs: rounds,
        ours: replay(outcomes[way], key),
        peers: nginx === undefined ? {} : { nginx: replay(outcomes.nginx, key) },
      }),
    ),
  );
  return await Promise.all(rows);
}

async function rush(
  { origin, store, children, readers, nginx }: Arena,
  order: Omit<Order, "readers">,
): Promise<Outcome> {
  origin.put(order.name, generatedContent(order.sizeBytes));
  origin.requests.length = 0;
  const beganMs = performance.now();
  const answers = await Promise.all(
    children.map((child, index) =>
      child.ask(JSON.stringify({ ...order, readers: Math.floor((readers + index) / children.length) })),
    ),
  );
  const totalMs = performance.now() - beganMs;
  await store.delete(order.name);
  await nginx?.empty();
  return {
    totalMs,
    firstByteMs: median(answers.flatMap((line) => JSON.parse(line) as number[])),
    fetchedMiB: origin.sentBytes / MIB,
  };
}

/** One run gives the figures of several rows. */
function replay(outcomes: readonly Outcome[], key: keyof Outcome): Measure {
  const figures = outcomes.map((outcome) => outcome[key]);
  return async () => figures.shift() ?? NaN;
}
