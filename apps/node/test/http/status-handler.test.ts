import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { request, type RequestOptions } from "node:http";
import { text } from "node:stream/consumers";
import { SILENT_LOGGER } from "@holdfast/environment";
import { listenHttp } from "@holdfast/http";
import { textOf, warningsOf } from "@holdfast/monitoring";
import { volumePair } from "@holdfast/replication-jobs/test/volume-pair";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { createStatusHandler, directoryOrigin, makeVolume, type Volume } from "../../src/index.ts";

type Ask = (path: string, options?: RequestOptions) => Promise<[status: number, text: string]>;

const workplace = useWorkplace();
const PATIENT = { interval: 300 };
const ADMITTED = { authorize: () => true };
const hasPromtool = spawnSync("sh", ["-c", "command -v promtool"]).status === 0;

async function serve(...args: Parameters<typeof createStatusHandler>): Promise<Ask> {
  const listener = await listenHttp(
    { host: "127.0.0.1", port: 0 },
    createStatusHandler(...args),
    SILENT_LOGGER,
  );
  onTestFinished(() => listener.close(0));
  return async (path, options) => {
    const [response] = await once(
      request(listener.url, { path, agent: false, ...options }).end(),
      "response",
    );
    return [response.statusCode, await text(response)];
  };
}

async function twoMembers(): Promise<{ url: string; server: Volume; other: Volume }> {
  const url = `memory:${randomUUID()}?size=32M`;
  await makeVolume(url);
  const server = await openPatientVolume(url, { name: 'a"b\\c\nd' });
  const other = await openPatientVolume(url, { name: "other", listen: false });
  onTestFinished(() => other.close().then(() => server.close()));
  return { url, server, other };
}

/** A source with a copy that is one snapshot behind, and a cache. */
async function busyPair(): ReturnType<typeof volumePair> {
  const pair = await volumePair();
  const items = await pair.source.dataset();
  await items.put("a", "1");
  await pair.run();
  await items.snapshot("later");
  mkdirSync(workplace.path("private"), { recursive: true });
  writeFileSync(workplace.path("private/a"), "12345");
  const cache = await pair.source.objects("files", {
    origin: directoryOrigin(workplace.path("private")),
    limitBytes: 1 << 20,
  });
  await cache.read("a");
  await expect.poll(async () => (await pair.source.overview()).holdings, PATIENT).toBeDefined();
  return pair;
}

test("the metrics of an idle member have the calls of another one, and the manual lists each metric", async () => {
  const { server, other } = await twoMembers();
  const ask = await serve(other, ADMITTED);
  await ask("/metrics");

  await (await server.dataset()).put("a", "1");
  await server.lock("job");

  await expect.poll(async () => (await ask("/metrics"))[1], PATIENT).toContain('call="lock",le="+Inf"} 1\n');
  const [, metrics] = await ask("/metrics");
  expect(metrics).toMatch(
    /^holdfast_member_writes_total\{volume="\w{16}",member="a\\"b\\\\c\\nd",rid="\w{16}"\} 1$/m,
  );
  const manual = readFileSync(new URL("../../../../docs/reference/metrics.md", import.meta.url), "utf8");
  expect(
    metrics.match(/(?<=# TYPE holdfast_)\w+/g)?.filter((name) => !manual.includes(`\`${name}\``)),
  ).toEqual([]);
});

test("both sides of a replication show its lag, and a cache shows its use but not its origin", async () => {
  const { source, target } = await busyPair();
  const [sent] = await (await source.dataset()).snapshots();
  const mark = { dataset: "main", createdMs: sent?.createdMs };
  const ask = await serve(source, ADMITTED);

  const [, json] = await ask("/status.json");

  expect(JSON.parse(json).holdings).toMatchObject({
    marks: [{ ...mark, job: expect.any(String), pendingCount: 1 }],
    caches: [{ name: "files", objectsCount: 1, fetchedBytes: 5 }],
  });
  expect(json).not.toContain("private");
  expect((await ask("/"))[1]).toContain("1 snapshot behind");
  expect((await (await serve(source))("/status.json"))[1]).not.toContain(
    `"${JSON.parse(json).holdings.marks[0].job}"`,
  );
  await expect.poll(async () => (await target.overview()).holdings?.marks, PATIENT).toEqual([mark]);
});

test.skipIf(!hasPromtool)(
  "the metrics follow the conventions, and each query of the dashboard finds data in them (needs promtool)",
  async () => {
    const ask = await serve((await busyPair()).source);
    const [[, metrics], [, dashboard]] = [await ask("/metrics"), await ask("/grafana.json")];
    const panels: { targets: { expr: string }[] }[] = JSON.parse(dashboard).panels;
    const volume = /volume="(\w+)"/.exec(metrics)?.[1] ?? "";
    const rules = {
      interval: "1m",
      input_series: Array.from(metrics.matchAll(/^(holdfast.*) (\S+)$/gm), ([, series, value]) => ({
        series,
        values: `0 ${value}`,
      })),
      promql_expr_test: panels
        .flatMap(({ targets }) => targets)
        .map(({ expr }) => ({
          expr: `group(${expr.replaceAll("$volume", volume).replaceAll("$__rate_interval", "5m")})`,
          eval_time: "1m",
          exp_samples: [{ labels: "{}", value: 1 }],
        })),
    };
    writeFileSync(workplace.path("rules.json"), JSON.stringify({ tests: [rules] }));

    expect(rules.promql_expr_test.length).toBeGreaterThan(20);
    expect(spawnSync("promtool", ["check", "metrics"], { input: metrics, encoding: "utf8" })).toMatchObject({
      status: 0,
      stderr: "",
    });
    expect(
      spawnSync("promtool", ["test", "rules", workplace.path("rules.json")], { encoding: "utf8" }),
    ).toMatchObject({ status: 0, stderr: "" });
  },
);

test("without a server a member is healthy but not ready, gives no old figures, and refuses a crowd at once", async () => {
  const { url, server, other } = await twoMembers();
  const ask = await serve(other);
  expect(await ask("/readyz")).toEqual([200, "ok\n"]);

  await server.close();

  expect(await ask("/readyz")).toEqual([503, "No server answers this member.\n"]);
  const crowd = Array.from({ length: 257 }, () => ask("/metrics"));
  expect(await Promise.race(crowd)).toEqual([503, expect.stringContaining("at most 256")]);
  expect(await ask("/healthz")).toEqual([200, "ok\n"]);
  expect((await Promise.all(crowd))[0]?.[1].match(/^holdfast.*/gm)).toEqual([
    expect.stringMatching(/^holdfast_up\{volume="\w+"\} 0$/),
  ]);

  const next = await openPatientVolume(url, { name: "next" });
  onTestFinished(() => next.close());
  await expect.poll(() => ask("/readyz"), PATIENT).toEqual([200, "ok\n"]);
  expect((await other.overview()).elections).toMatchObject([{ server: "next" }, {}]);
  await other.close();
  for (const path of ["/healthz", "/readyz", "/", "/status.json"])
    expect(await ask(path)).toEqual([503, expect.stringContaining("no longer a member of the volume")]);
});

test("a handler answers only reads, below its path, and for its hosts; probes answer for any host", async () => {
  const ask = await serve(() => undefined, { basePath: "/hf/", allowedHosts: ["own.test"] });

  const answers = await Promise.all([
    ask("/hf/metrics", { headers: { host: "own.test" } }),
    ask("/hf/metrics", { headers: { host: "other.test" } }),
    ask("/hf/healthz", { headers: { host: "other.test" } }),
    ask("/hf/readyz"),
    ask("/hf/metrics", { method: "POST" }),
    ask("/metrics"),
    ask("/hf-metrics"),
  ]);

  expect(answers.map(([status]) => status)).toEqual([200, 421, 200, 503, 405, 404, 404]);
  expect(() => createStatusHandler(() => undefined, { basePath: "hf" })).toThrow(/basePath/);
});

test("of many datasets and locks an overview lists a hundred, and a lock with a waiter first", async () => {
  const { server, other } = await twoMembers();
  await Promise.all(
    Array.from({ length: 101 }, (_, index) => [
      server.createDataset(`d${index}`),
      server.lock(`l${index}`),
    ]).flat(),
  );
  const last = await server.lock("z");
  const waiting = other.lock("z");

  await expect
    .poll(() => other.overview(), PATIENT)
    .toMatchObject({
      locks: { holdersCount: 102, waitersCount: 1, listed: expect.objectContaining({ length: 100 }) },
      holdings: { datasetsCount: 102, datasets: expect.objectContaining({ length: 100 }) },
    });
  expect((await other.overview()).locks.listed[0]).toMatchObject({
    name: "z",
    waiters: [{ member: "other" }],
  });
  await Promise.all([last.release(), waiting]);
});

test("what needs an operator stands at the top of the page, and is counted in a metric", async () => {
  const { server } = await twoMembers();
  const [status, locks] = [await server.status(), await server.locks()];
  const troubled = {
    ...status,
    members: status.members.map((member) => ({ ...member, isConnected: member.isVoter })),
    freeBlocks: status.reservedBlocks,
    grantedBlocks: 0n,
    isQuarantineAlarming: true,
    termsUsed: status.termsMax,
  };
  expect(warningsOf(status, locks)).toEqual([]);
  expect(
    warningsOf(troubled, { ...locks, recoveryMs: 1 })
      .map(textOf)
      .join(" "),
  ).toMatch(/^1 member is not connected: other.*a tenth.*quarantine.*terms.*no named lock/);

  await server.tune({ votes: 2, force: true });
  const ask = await serve(server);

  expect((await ask("/"))[1]).toContain('role="status" class="warning">Too few voters');
  expect((await ask("/metrics"))[1]).toMatch(/^holdfast_warnings\S+ 1$/m);
  await server.tune({ votes: 1, force: false });
});
