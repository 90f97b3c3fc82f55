import { chown, readFile, stat, writeFile } from "node:fs/promises";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, keepDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { connect } from "../../src/index.ts";
import { runHere } from "../run-here.ts";

const place = useWorkplace();

test("commands work with --connect within the rights of their key, until it is revoked; a killed member frees no lock", async () => {
  keepDefaultTimes();
  const [url, file] = [await place.volume("v.hf"), place.path("clients.yaml")];
  await runHere(["client", "add", file, "shop", "--write", "main", "--write", "store:*", "--read", "prices"]);
  await runHere(["client", "add", file, "jobs", "--write", "lock:*"]);
  const server = await openPatientVolume(url);
  onTestFinished(() => server.close());
  const member = await place.member(url, ["--clients", file, "--clients-listen", "tls://127.0.0.1:0"]);
  const address = String(Reflect.get(await member.started, "clientsAddress"));
  const remote = (...words: string[]) => runHere(["--connect", address, ...words]);
  vi.stubEnv("HOLDFAST_KEY_FILE", place.path("shop.key"));
  onTestFinished(() => void vi.unstubAllEnvs());

  await remote("put", "ada", "1815");
  await remote("object", "put", "files", "a", file);

  expect((await runHere(["scan", `--connect=${address}`])).stdout).toBe("ada\t1815\n");
  expect((await remote("object", "get", "files", "a")).stdout).toBe(await readFile(file, "utf8"));
  expect((await remote("get", "nobody")).code).toBe(3);
  for (const words of [["status"], ["tune", "--votes", "1"], ["get", "a", "--dataset", "other"]])
    expect(errorOf(await remote(...words, "--json")).code).toBe("ERR_HOLDFAST_CLIENT_DENIED");

  expect(errorOf(await remote("check", "--json")).message).toContain("no key allows a check");

  await server.createDataset("prices");
  for (const [line, output, deniedIn] of [
    ["incr n 2", "2\n", "prices"],
    ["put n 3 --if-equals 2", "", "prices"],
    ["ttl n", "permanent\n", "other"],
    ["count", "2\n", "other"],
    ["del --prefix n", "deleted 1 item\n", "prices"],
    ["del n", "", "prices"],
  ] as const) {
    expect(await remote(...line.split(" "))).toMatchObject({ code: 0, stdout: output });
    const denied = await remote(...line.split(" "), "--dataset", deniedIn, "--json");
    expect(errorOf(denied).code).toBe("ERR_HOLDFAST_CLIENT_DENIED");
  }

  await writeFile(place.path("people.csv"), "id,born\ngrace,1906\n");
  expect((await remote("import", place.path("people.csv"), "--key", "id")).stdout).toContain(
    "through a remote member",
  );

  vi.stubEnv("HOLDFAST_KEY_FILE", undefined).stubEnv(
    "HOLDFAST_KEY",
    await readFile(place.path("shop.key"), "utf8"),
  );
  await runHere(["client", "revoke", file, "shop"]);
  await member.logged("clients.reloaded");
  expect(errorOf(await remote("get", "ada", "--json")).code).toBe("ERR_HOLDFAST_CLIENT_REFUSED");

  const client = await connect(address, { key: await readFile(place.path("jobs.key")), lockLeaseMs: 1000 });
  onTestFinished(() => client.close());
  const { signal } = await client.lock("job");
  await member.end("SIGKILL");
  expect(await server.lock("job").then(() => signal.aborted)).toBe(true);
});

test("a key that may manage uses the commands on snapshots and datasets, and one that may write destroys nothing", async () => {
  const [url, file] = [await place.volume("managed.hf"), place.path("managers.yaml")];
  await runHere(["client", "add", file, "boss", "--manage", "*", "--manage", "store:*"]);
  await runHere(["client", "add", file, "clerk", "--write", "*", "--write", "store:*"]);
  const member = await place.member(url, ["--clients", file, "--clients-listen", "tls://127.0.0.1:0"]);
  const address = String(Reflect.get(await member.started, "clientsAddress"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const remote = (key: string, line: string) => {
    vi.stubEnv("HOLDFAST_KEY_FILE", place.path(`${key}.key`));
    return runHere(["--connect", address, ...line.split(" "), "--json"]);
  };
  for (const line of ["put a 1", "snapshot create main@s", "put a 2", `object put files a ${file}`])
    expect(await remote("clerk", line)).toMatchObject({ code: 0 });

  expect(JSON.parse((await remote("clerk", "clone main@s copy")).stdout)).toMatchObject({
    items: 1,
    bytes: 2,
  });
  for (const line of [
    "rollback main@s --yes",
    "snapshot destroy main@s --yes",
    "dataset rename copy other",
    "dataset destroy other --yes",
    "object destroy files --yes",
  ]) {
    expect([line, errorOf(await remote("clerk", line)).code]).toEqual([line, "ERR_HOLDFAST_CLIENT_DENIED"]);
    expect(await remote("boss", line)).toMatchObject({ code: 0 });
  }
  expect((await runHere(["--connect", address, "get", "a"])).stdout.trim()).toBe("1");
});

test("a new key is private, and the file of clients keeps its comments", async () => {
  const file = place.path("edited.yaml");
  await writeFile(file, "# ask operations first\n");

  await runHere(["client", "add", file, "007", "--read", "*"]);

  expect((await stat(place.path("007.key"))).mode & 0o777).toBe(0o600);
  expect(await readFile(file, "utf8")).toContain("# ask operations first");
  expect(JSON.parse((await runHere(["client", "list", file, "--json"])).stdout).clients).toMatchObject([
    { name: "007", read: ["*"], write: [] },
  ]);
  expect((await runHere(["client", "add", file, "007", "--read", "a"])).code).toBe(2);
  expect((await runHere(["client", "revoke", file, "008"])).code).toBe(3);
});

test.skipIf(process.getuid?.() !== 0)("a key that root adds belongs to the owner of the file", async () => {
  const file = place.path("owned.yaml");
  await writeFile(file, "");
  await chown(file, 65_534, 65_534);

  await runHere(["client", "add", file, "owned", "--read", "*"]);

  expect((await stat(place.path("owned.key"))).uid).toBe(65_534);
});

test.each(["wirte: [main]", "read: main", 'read: ["a*b"]', 'write: ["stores:x"]', "connections: 0"])(
  "the mistake %s in the file of clients is told with its line",
  async (line) => {
    await writeFile(place.path("wrong.yaml"), `clients:\n  a:\n    ${line}\n`);

    expect(await runHere(["client", "list", place.path("wrong.yaml")])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("wrong.yaml:3:"),
    });
  },
);
