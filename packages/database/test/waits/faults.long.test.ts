/*
 * Each call ends, or its process says why it waits. `HOLDFAST_MODULE` names the module of another build for the services.
 *
 * The services keep the product's times, because the table is about them. Only the limit of closing is shorter.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Child } from "@holdfast/processes";
import { describe, test, type TestContext } from "vitest";
import { openPatiently } from "../stage.ts";
import { type Disk, type DiskFault, folderDisk, hasTools, nbdDisk } from "./disks.ts";
import { type Order, type Outcome, type Report, startService } from "./service.ts";

type Fault = DiskFault | "paused server";
type Service = Child<Order, Report>;

/** The documented 10 s for a failure and 15 s for a warning, with time for the first error or an election. */
const LIMIT_SECONDS = 19;
const CLOSE_MS = 8000;

const CALLS = ["put", "transaction", "job", "object", "snapshot", "line", "lock", "watch", "status"];

/** What the errors of each fault must name. Under the other faults, no call may fail. */
const CAUSES: Partial<Record<Fault, RegExp>> = {
  EIO: /EIO/,
  ENOSPC: /ENOSPC/,
  "read-only": /EROFS|read-only|lost capabilities/,
  "another size": /exports \d+ bytes now/,
};

const FAULTS: readonly Fault[] = ["hanging", "paused server", "EIO", "ENOSPC", "read-only", "another size"];

const CELLS = FAULTS.flatMap((fault) =>
  ["a folder", "NBD"].flatMap((medium) =>
    // A file that grows is no fault.
    fault === "another size" && medium === "a folder"
      ? []
      : [1, 3].map((count) => ({ fault, medium, count })),
  ),
);

/** Services on a disk, with a fault that can begin and end. */
async function stageOf(
  { fault, medium, count }: (typeof CELLS)[number],
  { onTestFinished }: TestContext,
  options: object = {},
) {
  const place = await mkdtemp(join(tmpdir(), "holdfast-waits-"));
  const diskFault = fault === "paused server" ? undefined : fault;
  const disk: Disk = await (medium === "NBD" ? nbdDisk(place, diskFault) : folderDisk(place));
  const children: Service[] = [];
  onTestFinished(async () => {
    await Promise.all([disk.end(), ...children.map((child) => child.stop("SIGKILL"))]);
    await rm(place, { recursive: true, force: true });
  });
  const begin = (more: object): Promise<Service> =>
    startService(disk, { volume: { timing: { closeMs: CLOSE_MS }, ...options, ...more } }, (child) =>
      children.push(child),
    );
  // The first process serves. One that is alone with it does not vote, or it would simply take over.
  const server = diskFault === undefined ? await begin({}) : undefined;
  const services: Service[] = [];
  while (services.length < count - (server !== undefined && count > 1 ? 1 : 0))
    services.push(await begin(server !== undefined && count === 1 ? { listen: false } : {}));
  return {
    disk,
    services,
    children,
    ask: (order: Order) =>
      Promise.all(
        services.map((service, at) =>
          service.ask({ ...order, ...(order.name && { name: `${order.name} ${at}` }) }),
        ),
      ),
    break: async () => (diskFault === undefined ? server?.signal("SIGSTOP") : await disk.break(diskFault)),
    mend: async () => (diskFault === undefined ? server?.signal("SIGCONT") : await disk.mend()),
  };
}

function outcomesOf(reports: readonly Report[], pattern: RegExp): [string, Outcome][] {
  return reports.flatMap(({ outcomes }) => Object.entries(outcomes).filter(([key]) => pattern.test(key)));
}

/** The calls that neither have ended as their fault allows, nor wait after a warning. */
function breachesOf(reports: readonly Report[], pattern: RegExp, fault: Fault): [string, Outcome][] {
  const cause = CAUSES[fault];
  // A process opens an export of another size again by itself. If that is before its calls fail, they wait for the recovery.
  const mayWait = cause === undefined || fault === "another size";
  return reports.flatMap((report) =>
    outcomesOf([report], pattern).filter(([key, { code, text = "" }]) => {
      if (code === "done") return false;
      if (code !== "waiting") return cause?.test(text) !== true;
      const warnings = report.warnings.filter((line) => /^calls\.wait .*for (the disk|.*server)/.test(line));
      return !mayWait || key.endsWith("status") || warnings.length !== 1;
    }),
  );
}

describe.skipIf(!hasTools).concurrent("under a fault", () => {
  test.for(CELLS)(
    "each call ends or warns, and the service goes on: $fault, $count on $medium",
    async (cell, context) => {
      const [{ fault }, { expect }, stage] = [cell, context, await stageOf(cell, context)];
      const unfinished = (reports: readonly Report[], pattern: RegExp) =>
        outcomesOf(reports, pattern).filter(([, { code }]) => code !== "done");
      expect(unfinished(await stage.ask({ name: "before", calls: ["stand", ...CALLS] }), /^before/)).toEqual(
        [],
      );

      await stage.break();
      const during = await stage.ask({
        name: "during",
        calls: CALLS.slice(0, -1),
        seconds: LIMIT_SECONDS,
        until: "calls.wait",
      });
      const asked = await stage.ask({ name: "asked", calls: ["status"], seconds: LIMIT_SECONDS });

      expect([...breachesOf(during, /^during/, fault), ...unfinished(asked, /^asked/)]).toEqual([]);
      expect(outcomesOf(during, /watch$/).filter(([, { code }]) => code.endsWith("UNKNOWN"))).toEqual([]);
      const isOut = fault !== "another size" && (fault !== "paused server" || cell.count === 1);
      const healthy = outcomesOf(asked, /^asked/).filter(
        ([, { status }]) => isOut && status?.isHealthy !== false,
      );
      expect(healthy).toEqual([]);

      await stage.mend();
      await stage.ask({});
      expect(unfinished(await stage.ask({ name: "after", calls: CALLS }), /^after/)).toEqual([]);
      for (const [at, service] of stage.services.entries()) {
        const seen = async () => (await service.ask({})).seen;
        await expect
          .poll(seen)
          .toEqual(expect.arrayContaining([`watched after ${at} put`, `worked after ${at} job`]));
        await expect
          .poll(async () => (await seen()).findLast((line) => /^le(ads|d)$/.test(line)))
          .toBe("leads");
      }

      await stage.ask({ name: "then", calls: ["longJob"] });
      await stage.break();
      const last = await stage.ask({ name: "last", calls: ["put", "close"], seconds: LIMIT_SECONDS });

      expect(outcomesOf(last, /close$/).filter(([, { code }]) => /waiting|REOPENING/.test(code))).toEqual([]);
      expect(last.flatMap(({ seen }) => seen.filter((line) => line.startsWith("watch failed")))).toEqual([]);
      await Promise.all(stage.children.map((child) => child.stop("SIGKILL")));
      await stage.mend();
      const db = await openPatiently(stage.disk.location);
      context.onTestFinished(() => db.close());
      const files = await db.objects("files");
      const isStored: Record<string, (key: string) => Promise<boolean>> = {
        put: (key) => db.has(key),
        transaction: (key) => db.has(key),
        object: async (key) => (await files.stat(key)) !== undefined,
      };
      const known = outcomesOf(last, /(put|transaction|object)$/).filter(
        ([, { code }]) => code !== "waiting" && code !== "ERR_HOLDFAST_OUTCOME_UNKNOWN",
      );
      const found = await Promise.all(
        known.map(async ([key, { code }]) => [key, code, await isStored[key.replace(/.* /, "")]?.(key)]),
      );
      expect(found).toEqual(known.map(([key, { code }]) => [key, code, code === "done"]));
      for (const [at, { process }] of stage.services.entries()) {
        const { jobs } = await (await db.queue(`jobs-${process.pid}`)).list("waiting");
        const stored = [...jobs.map(({ data }) => `worked ${String(data)}`), ...(last[at]?.seen ?? [])];
        const added = outcomesOf(last.slice(at, at + 1), /job$/).filter(([, { code }]) => code === "done");
        expect(stored).toEqual(expect.arrayContaining(added.map(([key]) => `worked ${key}`)));
      }
    },
  );

  test("a process that only reads and watches goes on reading while the disk is full", async (context) => {
    const { expect } = context;
    // A server executes the writes of other processes. So the writer opens first, and never hands its server over.
    const cell = { fault: "ENOSPC", medium: "a folder", count: 2 } as const;
    const stage = await stageOf(cell, context, { usesServerThread: false });
    const [writer, reader] = stage.services;
    // The first read takes a lock, under which the later ones need no server.
    await reader?.ask({ name: "before", calls: ["follow", "get"] });

    await stage.break();
    const [read] = await Promise.all([
      reader?.ask({ name: "during", calls: ["read"] }),
      writer?.ask({ name: "during", calls: ["job"], seconds: LIMIT_SECONDS }),
    ]);
    const asked = await reader?.ask({ name: "asked", calls: ["status"] });

    expect(read?.outcomes["during read"]).toEqual({ code: "done" });
    expect(asked?.outcomes["asked status"]?.status?.problems).toEqual([expect.stringContaining("ENOSPC")]);
  });

  test("a slow disk causes no error", async (context) => {
    const { expect } = context;
    const stage = await stageOf({ fault: "slow", medium: "a folder", count: 1 }, context);
    await stage.break();

    const reports = await stage.ask({
      name: "slow",
      calls: ["put", "transaction", "lock", "job", "status"],
      seconds: 200,
    });

    expect(outcomesOf(reports, /^slow/).map(([, { code }]) => code)).toEqual(Array(5).fill("done"));
  });
});
