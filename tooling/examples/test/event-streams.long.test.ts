/* The guide's servers with event streams, as they stand on their pages. A stream that is cut, and not ended, fails its reader. */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Database, open } from "holdfast";
import { expect, onTestFinished, test } from "vitest";
import { EXAMPLES, startExample } from "./example.ts";

interface ServerEvent {
  readonly event?: string;
  readonly id?: string;
  readonly data?: string;
}

type Events = AsyncGenerator<ServerEvent, void, void>;

const PAGES = { "news.mjs": "watching.md", "app.mjs": "web-apps.md" } as const;
const PATHS = { "news.mjs": "/", "app.mjs": "/mail/events" } as const;
const PROGRAMS = ["news.mjs", "app.mjs"] as const;

/** The project of a reader, and another process of the service. */
async function project(program: keyof typeof PAGES) {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-streams-"));
  symlinkSync(join(EXAMPLES, "node_modules"), join(folder, "node_modules"));
  onTestFinished(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
  const page = readFileSync(join(EXAMPLES, "../../docs/guide", PAGES[program]), "utf8");
  const blocks = Array.from(page.matchAll(/^```js\n([^]*?)^```$/gm), ([, text = ""]) => text);
  writeFileSync(join(folder, program), blocks.find((text) => text.includes("text/event-stream")) ?? "");
  // Without patient times: it shares the folder with the guide's programs, which keep the defaults.
  const db = await open(join(folder, "data"));
  onTestFinished(() => db.close());
  const start = async () => {
    const launcher = ["sh", "-c", 'cd "$0" && PORT=0 SECRET=test exec "$@" 2>&1', folder, process.execPath];
    const child = startExample(join(folder, program), [], launcher);
    onTestFinished(async () => void (await child.stop("SIGKILL")));
    const [, port] = await child.output.until(/port (\d+)\n/);
    return { child, port: Number(port), url: `http://127.0.0.1:${port}${PATHS[program]}` };
  };
  return { db, start };
}

/** Not by `fetch`, which takes a cut connection for the end of a response with `connection: close`. */
async function listen(url: string, lastEventId?: string): Promise<Events> {
  const headers = lastEventId === undefined ? {} : { "last-event-id": lastEventId };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { headers }, resolve).on("error", reject);
  });
  expect([response.statusCode, response.headers["content-type"]]).toEqual([200, "text/event-stream"]);
  return eventsOf(response);
}

async function* eventsOf(response: IncomingMessage): Events {
  let text = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const blocks = (text + chunk).split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks)
      yield Object.fromEntries(
        Array.from(block.matchAll(/^(\w+): (.*)$/gm), ([, name, value]) => [name, value]),
      );
  }
}

async function next(events: Events): Promise<ServerEvent> {
  return (await events.next()).value ?? { event: "the end" };
}

async function rest(events: Events): Promise<ServerEvent[]> {
  const found: ServerEvent[] = [];
  for await (const event of events) found.push(event);
  return found;
}

/** Writes other keys until a watch cannot resume at this position any more. */
async function outdate(db: Database, from: string | undefined): Promise<void> {
  for (let round = 0; ; round += 1) {
    // 20 MB are more than any process caches of the changes.
    for (let count = 0; count < 40; count += 1)
      await Promise.all(Array.from({ length: 50 }, (_, cart) => db.put(`cart/${cart}`, "x".repeat(10_000))));
    await db.put(`round/${round}`, true);
    const watcher = db.watch({ prefix: `round/${round}`, from });
    const [first] = await Promise.allSettled([watcher.next()]);
    watcher.close();
    if (first.status === "fulfilled") continue;
    expect(first.reason).toMatchObject({ code: "ERR_HOLDFAST_WATCH_EXPIRED" });
    return;
  }
}

test.each(PROGRAMS)(
  "%s ends its open streams at a reload, and exits without a complaint",
  async (program) => {
    const { child, port, url } = await (await project(program)).start();
    const streams = await Promise.all(Array.from({ length: 20 }, () => listen(url)));
    const leaving = new AbortController();
    await fetch(url, { signal: leaving.signal });
    leaving.abort();

    child.signal("SIGINT");

    await Promise.all(streams.map(rest));
    expect([await child.ended, await child.output.whole]).toEqual([0, `port ${port}\n`]);
  },
);

test.each(PROGRAMS)(
  "%s stops although a client never finishes its request, and the signal arrives twice",
  async (program) => {
    const { child, port, url } = await (await project(program)).start();
    const socket = connect(port, "127.0.0.1");
    socket.write("GET / HTTP/1.1\r\n");
    await once(socket, "connect");
    const cut = Promise.allSettled([once(socket.resume(), "close")]);
    const stream = await listen(url);

    child.signal("SIGINT");

    await rest(stream);
    child.signal("SIGINT");
    await cut;
    expect(await child.ended).toBe(0);
  },
);

test("a browser that has missed nothing resumes after a reload, however much was written to other keys", async () => {
  const { db, start } = await project("news.mjs");
  const old = await start();
  const before = await listen(old.url);
  expect(await next(before)).toMatchObject({ event: "load" });
  await db.put("news/1", "open today");
  const change = await next(before);
  await outdate(db, change.id);

  old.child.signal("SIGINT");
  const last = [change, ...(await rest(before))].at(-1);
  await db.put("news/2", "closed tomorrow");
  const after = await listen((await start()).url, last?.id);

  expect([change, await next(after), await next(after)]).toMatchObject([
    { event: "change", data: '{"key":"news/1","value":"open today"}' },
    { event: "position" },
    { event: "change", data: '{"key":"news/2","value":"closed tomorrow"}' },
  ]);
  await after.return();
});

test("a browser that has had no change yet gets the one that it missed during a crash", async () => {
  const { db, start } = await project("news.mjs");
  const old = await start();
  const before = await listen(old.url);
  const { id } = await next(before);

  await old.child.stop("SIGKILL");
  await expect(rest(before)).rejects.toThrow("aborted");
  await db.delete("news/1");
  const after = await listen((await start()).url, id);

  expect([await next(after), await next(after)]).toMatchObject([
    { event: "position" },
    { event: "change", data: '{"key":"news/1"}' },
  ]);
  await after.return();
});

test("a browser whose id is too old or mangled is told to load anew, and gets the later changes", async () => {
  const { db, start } = await project("news.mjs");
  const { url } = await start();
  const first = await listen(url);
  const { id } = await next(first);
  await first.return();
  await outdate(db, id);

  for (const lastEventId of [id, "mangled"]) {
    const events = await listen(url, lastEventId);
    let event = await next(events);
    if (event.event === "position") event = await next(events);
    await db.put("news/1", lastEventId);

    expect([event, await next(events)]).toMatchObject([
      { event: "load" },
      { event: "change", data: JSON.stringify({ key: "news/1", value: lastEventId }) },
    ]);
    await events.return();
  }
});
