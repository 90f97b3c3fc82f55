/* What a visitor of the status handler reads without credentials, and with them. */
import { AsyncResource } from "node:async_hooks";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { createStatusHandler } from "@holdfast/http";
import { openTextOf, textOf, warningsOf } from "@holdfast/monitoring";
import { makeVolume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import express, { type Request } from "express";
import { expect, onTestFinished, test } from "vitest";
import { queueIn, until } from "./queue/stage.ts";
import { openHere } from "./stage.ts";

const place = useWorkplace();
const TOKEN = "made-up-token-of-this-test";

async function urlOf(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function answerOf(url: string, headers: Record<string, string> = {}): Promise<string> {
  const response = await fetch(url, { headers });
  return `${response.status} ${JSON.stringify([...response.headers])} ${await response.text()}`;
}

/** Each text that a program gives begins with "marked-". */
async function markedDatabase(): ReturnType<typeof openHere> {
  const path = place.path("marked-file.hf");
  await makeVolume(path, { sizeBytes: 64n << 20n, label: "marked-label" });
  const server = await openPatientVolume(path, { name: "marked-server" });
  onTestFinished(() => server.close());
  const evicted = await openPatientVolume(path, { name: "marked-evicted", listen: false });
  await server.fence(evicted.rid, { force: true, operator: "marked-operator" });
  await evicted.close().catch(() => {});
  const db = await openHere(path, { volume: { name: "marked-process", listen: false } });

  await db.lock("marked-lock");
  await (await db.objects("marked-store")).put("marked-object", "marked-content");
  await writeFile(place.path("marked-fetched"), "marked-content");
  await (
    await server.objects("marked-cache", { origin: `file://${place.directory}/` })
  ).read("marked-fetched");
  const users = await db.collection("users");
  await users.batch(
    Array.from({ length: 40 }, (_, at) => ({ key: `marked-${at}`, value: { name: "marked-value" } })),
  );
  const spoil = AsyncResource.bind(() => users.put("marked-8", { isSpoiled: true }));
  // The rehearsal passes, and the pass fails at a record that has changed since.
  const change = async (user: object, key: string): Promise<object> => {
    if ("isSpoiled" in user) throw new Error("marked-failure");
    if (key === "marked-9") await spoil();
    return { ...user, level: 1 };
  };
  const migrations = [{ name: "marked-migration", change }];
  await expect(db.collection("users", { migrations })).rejects.toThrow(/marked-migration/);
  // The error of a parser quotes its input.
  await (await server.createDataset("queues/broken", { parents: true })).put("q/state/head", "marked-damage");

  const mail = await db.queue("mail", { attempts: 1, keepCompleted: { count: 9 } });
  await mail.schedule("marked-schedule", { cron: "@yearly", data: "marked-tick" });
  await mail.add("marked-data", { id: "marked-delayed", delayMs: 3_600_000 });
  for (const state of ["completed", "failed", "active", "waiting", "waiting2"])
    await mail.add("marked-data", { id: `marked-${state}` });
  const ended = Promise.withResolvers<void>();
  onTestFinished(() => ended.resolve());
  const worker = mail.work(async (job) => {
    await job.updateProgress("marked-progress");
    if (job.id === "marked-active") await ended.promise;
    if (job.id !== "marked-failed") return "marked-result";
    const error = new Error("marked-error", { cause: new Error("marked-cause") });
    throw Object.assign(error, { name: "marked-name", code: "marked-code", stack: "marked-stack" });
  });
  worker.on("failed", () => {});
  await until(async () => (await mail.get("marked-active"))?.progress !== undefined);
  await until(async () => (await mail.counts()).failed === 1);
  return db;
}

test(
  "no open path has a text that the program has given, and the token shows them",
  { tags: "long" },
  async () => {
    const url = await urlOf(createStatusHandler(await markedDatabase(), { token: TOKEN, showJobData: true }));
    const states = ["waiting", "delayed", "active", "failed", "completed"];
    const paths = [
      "",
      "status.json",
      "metrics",
      "grafana.json",
      "healthz",
      "readyz",
      "other",
      "?queue=broken",
    ].concat(
      ["", "&job=marked-failed", ...states.map((state) => `&state=${state}`)].map(
        (rest) => `?queue=mail${rest}`,
      ),
    );
    const read = async (base: string): Promise<string> =>
      (await Promise.all(paths.map((path) => answerOf(`${base}/${path}`)))).join("\n");
    await until(async () => {
      const { holdings, queues, recentErrors } = JSON.parse(await (await fetch(`${url}/status.json`)).text());
      return holdings !== undefined && queues !== undefined && recentErrors.length > 0;
    });

    const [open, whole] = [await read(url), await read(`${url}/${TOKEN}`)];

    expect(open.match(/.{0,40}marked.{0,40}/g)).toBeNull();
    expect(open).toMatch(/holdfast_queue_jobs\{.*queue="mail",state="failed"\} 1\n/);
    expect(open).toMatch(/holdfast_lock_holders\S+ [1-9]/);
    expect(open).toMatch(
      /A migration of the collection users is unfinished.*The queue broken cannot be read/,
    );
    const shown =
      "file label server evicted process lock store cache migration dama schedule tick data progress result error cause name code stack";
    expect([...shown.split(" "), ...states].filter((what) => !whole.includes(`marked-${what}`))).toEqual([]);
    // The answer does not even tell whether a guessed id exists.
    const guess = async (id: string): Promise<string> =>
      (await (await fetch(`${url}/?queue=mail&job=${id}`)).text()).replace(/<div id="heading">.*/, "");
    expect(await guess("marked-failed")).toBe(await guess("other"));
  },
);

test("the warning of a deadlock does not publish the names of its locks", async () => {
  const url = "memory:status-access?size=32M";
  await makeVolume(url);
  await using one = await openPatientVolume(url, { name: "marked-one" });
  const [status, locks] = [await one.status(), await one.locks()];
  const steps = [{ rid: one.rid, member: "marked-one", holds: "marked-a", waitsFor: "marked-b" }];
  const members = status.members.map((member) => ({ ...member, isConnected: false }));
  const troubled = { ...status, members, hungMembers: [one.rid], fenceFailure: "marked-agent" };

  const warnings = warningsOf(troubled, { ...locks, cycles: [{ steps }] });

  expect(warnings.map(textOf).filter((text) => text.includes("marked-"))).toHaveLength(4);
  expect(warnings.map(openTextOf).join()).not.toContain("marked-");
});

test("below a path of Express, the token or the app's own login shows jobs, and nothing else does", async () => {
  const { db, mail } = await queueIn();
  await mail.add({}, { id: "marked-id" });
  const authorize = async (request: Request): Promise<boolean> => request.get("cookie") === "operator";
  const app = express()
    .use("/admin", createStatusHandler(db, { basePath: "/status", token: TOKEN, authorize }))
    .use("/truthy", createStatusHandler(db, { authorize: () => "yes" as never }))
    .use("/failing", createStatusHandler(db, { authorize: () => Promise.reject(new Error("marked-bug")) }));
  const url = await urlOf(app);
  const ask = async (path: string, headers?: Record<string, string>): Promise<[number, boolean]> => {
    const answer = await answerOf(`${url}${path}?queue=mail`, headers);
    return [Number.parseInt(answer, 10), answer.includes("marked-")];
  };

  for (const path of [`/admin/status/${TOKEN}`, `/admin/status/${TOKEN}/`])
    expect(await ask(path)).toEqual([200, true]);
  for (const headers of [{ cookie: "operator" }, { authorization: `Bearer ${TOKEN}` }])
    expect(await ask("/admin/status", headers)).toEqual([200, true]);
  for (const headers of [
    {},
    { cookie: "guest" },
    { authorization: "Bearer other" },
    { "x-forwarded-for": "127.0.0.1" },
  ])
    expect(await ask("/admin/status", headers)).toEqual([200, false]);
  expect(await ask(`/admin/status/${TOKEN}x/`)).toEqual([403, false]);
  expect(await ask("/truthy", { authorization: "Bearer undefined" })).toEqual([200, false]);
  expect(await ask("/failing")).toEqual([500, false]);
  expect(await ask("/failing/readyz")).toEqual([200, false]);
});

test("a token that is short or cannot stand in a path is refused, and the error does not repeat it", async () => {
  const db = await openHere(":memory:");

  for (const token of ["", "sesame", "sesame/sesame/sesame"])
    expect(() => createStatusHandler(db, { token })).toThrow(/^token must (?!.*sesame)/);
});
