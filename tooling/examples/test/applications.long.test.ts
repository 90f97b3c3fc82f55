/*
 * The programs of `examples/`, copied into a folder of their own.
 */
import { execFile, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { makeVolume, openVolume } from "holdfast";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { type Example, EXAMPLES, startExample } from "./example.ts";
import { makeProject } from "./project.ts";

const SOURCE = join(EXAMPLES, "../../examples");
const CONTAINER = ["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"];
const folder = makeProject();
const children: Example[] = [];

beforeAll(() => {
  cpSync(SOURCE, folder, { recursive: true, filter: (path) => basename(path) !== "node_modules" });
});

afterAll(async () => {
  await Promise.all(children.map((child) => child.stop("SIGKILL")));
  rmSync(folder, { recursive: true, maxRetries: 5 });
});

function start(file: string, args: readonly string[], launcher?: readonly [string, ...string[]]): Example {
  const child = startExample(join(folder, file), args, launcher);
  children.push(child);
  return child;
}

async function volume(name: string): Promise<string> {
  await makeVolume(join(folder, name), { sizeBytes: 32n << 20n });
  return join(folder, name);
}

async function itemsOf(url: string, prefix: string) {
  const member = await openVolume(url);
  try {
    const items: Record<string, string> = {};
    for await (const { key, value } of (await member.dataset()).as("text").scan({ prefix }))
      items[key] = value;
    return items;
  } finally {
    await member.close();
  }
}

describe.concurrent("the examples", () => {
  test("a shop on collections sells its last piece once, lists the order, and reports the sales", async () => {
    const shop = (words: string): Promise<string> =>
      new Promise((resolve) => {
        execFile(
          process.execPath,
          ["shop/shop.mjs", ...words.split(" ")],
          { cwd: folder },
          (_error, ...texts) => resolve(texts.join("")),
        );
      });
    const together = async (...lines: string[]): Promise<string> =>
      (await Promise.all(lines.map(shop))).join("");

    expect(await together("stock tea 450 1", "join ada@example.org", "join ADA@example.org")).toContain(
      "has an account",
    );
    expect(await together("buy ada@example.org tea", "buy ada@example.org tea")).toContain("sold out");

    expect((await together("orders ada@example.org", "cheap 500")).match(/tea 450/g)).toHaveLength(2);
    expect(await shop("sales Europe/Berlin")).toMatch(/^\d{4}-\d\d tea: 1 sold for 450\n$/);
    expect(await shop("sales Berlin")).toContain("time zones have names");
  });

  test("a shop keeps a cart that two workers fill at once, also when one is killed", async () => {
    const shop = start("shop-sessions/shop.mjs", [await volume("shop.hf"), "0"]);
    const [, pid, cart = ""] = await shop.output.until(/worker (\d+) listens on (\S+)\nworker/);
    const first = await fetch(`${cart}?add=milk`, { method: "POST", headers: { connection: "close" } });
    const headers = { cookie: first.headers.get("set-cookie") ?? "", connection: "close" };

    await Promise.all(
      Array.from({ length: 10 }, () => fetch(`${cart}?add=tea`, { method: "POST", headers })),
    );
    process.kill(Number(pid), "SIGKILL");
    await shop.output.until(/(worker .*\n){3}/);

    expect(await (await fetch(cart, { headers })).json()).toEqual({ milk: 1, tea: 10 });
    expect(await (await fetch(cart)).json()).toEqual({});
  });

  test("a queue gives the job of a killed worker to another one, and not before", async () => {
    const url = join(folder, "queue");
    const first = start("job-queue/worker.mjs", [url]);
    start("job-queue/add.mjs", [url, "long", "600000"]);
    await first.output.until(/started long/);
    const second = start("job-queue/worker.mjs", [url]);
    await second.output.until(/waiting/);
    start("job-queue/add.mjs", [url, "short", "0"]);
    await second.output.until(/finished short/);

    first.signal("SIGKILL");
    await second.output.until(/started long/);

    expect(second.output.text.match(/started \w+/g)).toEqual(["started short", "started long"]);
  });

  test("a request gets the progress of its job while another process runs it, and then its result or failure", async () => {
    const url = join(folder, "progress");
    const [, port] = await start("job-progress/server.mjs", [url, "0"]).output.until(/port (\d+)\n/);
    const ask = (below: number) => fetch(`http://127.0.0.1:${port}/?below=${below}`, { method: "POST" });
    const [good, bad, endless] = [await ask(100_000), await ask(-1), await ask(1e9)];

    const worker = start("job-progress/worker.mjs", [url]);

    expect(await good.text()).toMatch(/^{"id":".+"}\n({"percent":\d+}\n)*{"result":{"count":9592}}\n$/);
    expect(await bad.text()).toMatch(/\n{"error":".*below must be an integer.*"}\n$/);
    let streamed = "";
    for await (const chunk of endless.body ?? []) {
      streamed += Buffer.from(chunk).toString();
      if (streamed.includes("percent")) break;
    }
    await worker.stop("SIGKILL");
    expect(streamed).toMatch(/^{"id":".+"}\n{"percent"/);
    // The server has outlived a client that left.
    expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(405);
  });

  test("the Express app keeps a login and sends a mail, and its page shows it as it is", async () => {
    const path = join(SOURCE, "express-app/app.mjs");
    const settings = [`DATA=${join(folder, "express")}`, "PORT=0", "SECRET=for a test"];
    const app = startExample(path, [], ["env", ...settings, process.execPath]);
    children.push(app);
    const origin = `http://127.0.0.1:${(await app.output.until(/port (\d+)\n/))[1]}`;

    const made = await fetch(`${origin}/users/ada`, { method: "POST" });
    const first = await fetch(origin);
    await first.text();
    const second = await fetch(origin, { headers: { cookie: first.headers.get("set-cookie") ?? "" } });
    await app.output.until(/mail to ada/);

    expect([made.status, await second.json()]).toEqual([201, { visits: 2, users: 1 }]);
    const page = readFileSync(join(SOURCE, "../docs/guide/web-apps.md"), "utf8");
    expect(page).toContain(readFileSync(path, "utf8"));
  });

  test("a cron goes on when its leader is killed, and runs no tick twice", async () => {
    const url = await volume("cron.hf");
    const first = start("cron/cron.mjs", [url, "200"]);
    await first.output.until(/tick/);
    const second = start("cron/cron.mjs", [url, "200"]);
    await second.output.until(/standing by/);

    first.signal("SIGKILL");
    await second.output.until(/tick/);

    const ticks = `${first.output.text}${second.output.text}`.match(/tick \d+/g);
    expect(ticks).toEqual([...new Set(ticks)].toSorted());
  });

  test("a cron does not stop for good when its interval is made longer", async () => {
    const url = await volume("slower.hf");
    const first = start("cron/cron.mjs", [url, "100"]);
    await first.output.until(/tick/);
    first.signal("SIGKILL");
    await first.ended;

    const second = start("cron/cron.mjs", [url, "200"]);
    await second.output.until(/tick/);

    expect(second.output.text).toContain("runs with token");
  });

  test("a build that three processes need runs until it has succeeded once", async () => {
    const [input, runs] = [join(folder, "input"), join(folder, "runs")];
    writeFileSync(input, "source");
    const failsFirst = 'echo run >> "$0"; tr a-z A-Z; [ $(wc -l < "$0") -gt 1 ]';
    const args = [await volume("builds.hf"), input, "sh", "-c", failsFirst, runs];
    const quietly = ["sh", "-c", 'exec "$0" "$@" 2>/dev/null', process.execPath] as const;

    const builders = [1, 2, 3].map(() => start("build-cache/cached.mjs", args, quietly));
    const results = await Promise.all(
      builders.map(async (one) => `${await one.ended} ${await one.output.whole}`),
    );

    expect(results.toSorted()).toEqual(["0 SOURCE", "0 SOURCE", "1 "]);
    expect(readFileSync(runs, "utf8")).toBe("run\nrun\n");
  });

  test("among containers without a common network, the second leads when the first is killed", async (context) => {
    context.skip(
      spawnSync("unshare", [...CONTAINER, "ip", "link"]).status !== 0,
      "needs unshare, ip and namespaces",
    );
    const url = await volume("service.hf");
    const boot = ["sh", "-c", 'ip link set lo up && exec "$0" "$@"', process.execPath];
    const container = (name: string) =>
      start("container-leader/service.mjs", [url, name], ["unshare", ...CONTAINER, ...boot]);
    const first = container("a");
    const [, before = ""] = await first.output.until(/token (\d+)\n/);
    const second = container("b");
    await second.output.until(/stands by/);
    expect(await itemsOf(url, "instances/")).toEqual({
      "instances/a": "leading",
      "instances/b": "standing by",
    });

    first.signal("SIGKILL");
    const [, after = ""] = await second.output.until(/token (\d+)\n/);

    expect(BigInt(after)).toBeGreaterThan(BigInt(before));
    await vi.waitFor(
      async () => expect(await itemsOf(url, "instances/")).toEqual({ "instances/b": "leading" }),
      {
        timeout: 20_000,
        interval: 500,
      },
    );
  });

  test("a nightly backup needs no holdfast on the PATH, replaces the oldest one, and can be restored", async () => {
    const [url, backups] = [await volume("live.hf"), join(folder, "my backups")];
    const bin = join(folder, "project/node_modules/.bin");
    const manifest = JSON.parse(readFileSync(join(folder, "node_modules/holdfast/package.json"), "utf8"));
    const command = join("node_modules/holdfast", manifest.bin.holdfast);
    for (const path of [backups, bin]) mkdirSync(path, { recursive: true });
    cpSync(join(folder, "nightly-backup"), join(folder, "project/nightly-backup"), { recursive: true });
    writeFileSync(
      join(bin, "holdfast"),
      `#!/bin/sh\nexec "${process.execPath}" "${join(folder, command)}" "$@"\n`,
      { mode: 0o755 },
    );
    for (const year of [2001, 2002]) writeFileSync(join(backups, `nightly-${year}.backup`), "");
    const member = await openVolume(url);
    await (await member.dataset()).put("ada", "1815");

    const night = start("project/nightly-backup/nightly.sh", [url, backups, "2"], ["sh"]);
    expect(await night.ended.finally(() => member.close())).toBe(0);

    const [older, newest = ""] = readdirSync(backups).toSorted();
    expect(older).toBe("nightly-2002.backup");
    expect(await start(command, ["restore", join(backups, newest), join(folder, "new.hf")]).ended).toBe(0);
    expect(await itemsOf(join(folder, "new.hf"), "a")).toEqual({ ada: "1815" });
  });
});
