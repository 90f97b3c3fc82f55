/* Each limit of the command, passed ten times over under a heap of 256 MiB. `packages/database/test/limits.long.test.ts` has those of the library. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { gzipSync } from "node:zlib";
import { MemberProcess, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";

const workplace = useWorkplace();
const SMALL_HEAP = { env: { NODE_OPTIONS: "--max-old-space-size=256" }, isNewProcess: true } as const;

/** The limit under this heap. */
const RECORD = /has more than 36909875 characters, the limit for a record/;

function many(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `key${index}`);
}

/** Ten times the length of a record between two texts, as gzip, whose parts may be repeated. */
function long(before: string, repeated: string, after: string): Buffer {
  const part = gzipSync(Buffer.alloc(1_000_000, repeated));
  return Buffer.concat([gzipSync(before), ...Array<Buffer>(370).fill(part), gzipSync(after)]);
}

function withMigrations(count: number): string {
  const migrations = Object.fromEntries(
    many(count).map((name, order) => [name, { doneCount: 0, isDone: true, order }]),
  );
  return JSON.stringify({ key: "a", value: {}, "holdfast:collection": { indexes: {}, migrations } });
}

// oxfmt-ignore
const IMPORTS: readonly (readonly [limit: string, refusal: RegExp, file: string, content: () => string | Buffer, flags?: string])[] = [
  ["an element of an array", RECORD, "a.json.gz", () => long('[{"key":"a","value":[', "1,", "1]}]")],
  ["a field of an object", RECORD, "a.json.gz", () => long('{"a":"', "x", '"}'), "--format object"],
  ["a cell", RECORD, "a.csv.gz", () => long('key,value\na,"', "x\n", '"\n')],
  ["the cells of a row", RECORD, "a.csv.gz", () => long("key,value\na", ",", "\n")],
  ["a line of JSON", RECORD, "a.jsonl.gz", () => long('{"key":"a","value":"語', "x", '"}\n')],
  ["a key", /1024 bytes/, "a.jsonl", () => JSON.stringify({ key: "x".repeat(10_240), value: 1 })],
  ["the digits of a bigint", /more than 1000 characters/, "a.csv", () => `key,count\na,${"1".repeat(10_000)}\n`, "--key key --types count=bigint"],
  ["migrations", /4096/, "a.jsonl", () => withMigrations(40_960), "--collection posts"],
  ["records in a transaction", /8192/, "a.jsonl", () => '{"key":"a","value":1}', "--batch 81920"],
];

test.for(IMPORTS)("import: %s", async ([limit, refusal, file, content, flags]) => {
  const [folder, path] = [workplace.path(limit), workplace.path(file)];
  await workplace.succeed(["init", folder]);
  await writeFile(path, content());

  const result = await workplace.run(["import", folder, path, ...(flags?.split(" ") ?? [])], SMALL_HEAP);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
  expect(await workplace.succeed(["count", folder])).toBe("0\n");
});

// oxfmt-ignore
const COMMANDS: readonly (readonly [limit: string, refusal: RegExp, words: (folder: string) => string[]])[] = [
  ["keys of del", /8192/, (folder) => ["del", folder, ...many(81_920)]],
  ["a label", /64 bytes/, (folder) => ["mkfs", `${folder}.hf`, "--size", "16M", "--label", "x".repeat(640)]],
];

test.for(COMMANDS)("%s", async ([limit, refusal, words]) => {
  const result = await workplace.run(words(workplace.path(limit)), SMALL_HEAP);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringMatching(refusal) });
});

test("columns of an exported table", async () => {
  const folder = workplace.path("wide");
  const value = JSON.stringify(Object.fromEntries(many(163_840).map((name) => [name, 1])));
  await workplace.succeed(["init", folder]);
  await workplace.succeed(["import", folder, "-"], { input: `{"key":"a","value":${value}}` });

  const result = await workplace.run(["export", folder, workplace.path("wide.csv")], SMALL_HEAP);

  expect(result).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/more than 16383 different fields/),
  });
});

// oxfmt-ignore
const NBD_URLS: readonly (readonly [limit: string, refusal: RegExp, url: (socket: string, file: string) => string])[] = [
  ["connections", /connections must be 1 to 16/, (socket) => `nbd+unix:///volume?socket=${socket}&connections=160`],
  ["a file of keys", /has more than 1 MiB/, (socket, file) => `nbds+unix://ada@/volume?socket=${socket}&tls-psk-file=${file}`],
];

test.for(NBD_URLS)("NBD: %s", async ([_limit, refusal, url]) => {
  const file = workplace.path("keys.psk");
  await writeFile(file, Buffer.alloc(10 * 1024 * 1024, "ada:00\n"), { mode: 0o600 });

  const result = await workplace.run(["status", url(workplace.path("nbd.sock"), file)], SMALL_HEAP);

  expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(refusal) });
});

/** The first line of the server's response; empty if it closes the connection instead. */
function statusLineOf(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    socket.once("data", (data) => resolve(String(data).split("\r\n", 1).join("")));
    socket.on("error", () => resolve("")).once("close", () => resolve(""));
    socket.write("HEAD /files/a HTTP/1.1\r\nHost: localhost\r\n\r\n");
  });
}

// One address has too few ports for ten times the limit, and other systems have too few for the limit itself.
test.runIf(process.platform === "linux")("connections to the HTTP server", async () => {
  const volume = await workplace.volume("served");
  await workplace.succeed(["object", "put", volume, "files", "a"], { input: "a" });
  const words = ["serve", volume, "files", "--http", "0", "--json"];
  const server = new MemberProcess(workplace.spawn(words, SMALL_HEAP));
  const port = Number(new URL(Reflect.get(await server.started, "url")).port);
  const sockets: Socket[] = [];
  // A reset leaves no port in TIME_WAIT.
  onTestFinished(() => {
    for (const socket of sockets) if (!socket.destroyed) socket.resetAndDestroy();
  });
  const dial = async (): Promise<Socket> => {
    const socket = connect(port, "127.0.0.1")
      .on("error", () => {})
      .resume();
    sockets.push(socket);
    await once(socket, "connect");
    return socket;
  };
  // The server accepts in order, so the response on a wave's last connection shows that it has accepted them all.
  for (let wave = 0; wave < 16; wave += 1) {
    await Promise.all(many(1023).map(dial));
    expect(await statusLineOf(await dial())).toBe("HTTP/1.1 200 OK");
  }

  // On a slow machine the server has ended idle connections by now, and further ones take their places.
  while ((await statusLineOf(await dial())) !== "")
    expect(sockets.filter((socket) => !socket.destroyed).length).toBeLessThanOrEqual(16_384);

  expect(await statusLineOf(sockets.at(-2) as Socket)).toBe("HTTP/1.1 200 OK");
});
