import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { SILENT_LOGGER } from "@holdfast/environment";
import { needPrograms, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { supervise } from "../../src/cli/systemd/supervision.ts";

/** Prints each message. `recv` closes the descriptor of a barrier, as systemd does. */
const NOTIFY_SOCKET = `
import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print()
while True: print(s.recv(4096).decode())`;

const place = useWorkplace();

test("systemd accepts the unit, also for a path that needs quoting", async ({ skip }) => {
  needPrograms(skip, "systemd-analyze");
  const name = 'a "b" 5%z $HOME.hf';
  await writeFile(place.path(name), "");

  const unit = await place.succeed(["unit", name, "--", "--cache", "256M"]);

  expect(unit).toContain(` run "${place.directory}/a \\"b\\" 5%%z $$HOME.hf" --cache 256M\n`);
  await writeFile(place.path("holdfast.service"), unit);
  const verdict = spawnSync("systemd-analyze", ["verify", "--man=no", place.path("holdfast.service")], {
    encoding: "utf8",
  });
  expect(verdict).toMatchObject({ status: 0, stderr: expect.not.stringContaining("holdfast") });
});

test("no unit is printed for a value that the member would refuse", async () => {
  await writeFile(place.path("u.hf"), "");

  expect(await place.run(["unit", "u.hf", "--", "--cache", "much"])).toMatchObject({ code: 2, stdout: "" });
});

test("a member says that it is ready, alive and stopping", async ({ skip }) => {
  needPrograms(skip, "systemd-notify", "python3");
  const manager = spawn("python3", ["-uc", NOTIFY_SOCKET, place.path("notify")]);
  onTestFinished(() => void manager.kill());
  let messages = "";
  await once(
    manager.stdout.on("data", (bytes) => (messages += String(bytes))),
    "data",
  );
  const env = { NOTIFY_SOCKET: place.path("notify"), WATCHDOG_USEC: "400000" };

  const member = await place.member(await place.volume("v.hf"), [], { env });

  await expect.poll(() => messages).toMatch(/^\nREADY=1\nSTATUS=member \w{16} serves\n.*WATCHDOG=1/s);
  expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
  await expect.poll(() => messages).toContain("STOPPING=1");
});

test("a member that lacks systemd-notify says so, and goes on", async () => {
  const env = { NOTIFY_SOCKET: place.path("none"), PATH: place.directory };

  const member = await place.member(await place.volume("w.hf"), [], { env });

  expect(await member.logged("run.notify-failed")).toContain("systemd-notify");
  expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
});

test("the watchdog hears nothing of a member whose requests hang, but of one that waits for a server", async () => {
  const report = { isConnected: true, isServing: false };
  const [sent, warned] = [[] as string[], Promise.withResolvers<void>()];
  const supervision = supervise({
    membership: { volume: { rid: 1n, report: () => report, status: () => Promise.withResolvers().promise } },
    notifier: { send: (state, status) => sent.push(`${state} ${status}`), close: () => {} },
    environment: { WATCHDOG_USEC: "20000" },
    log: { ...SILENT_LOGGER, warn: () => warned.resolve() },
  });
  onTestFinished(() => supervision.close());

  await warned.promise;
  expect(sent).toEqual(["READY member 0000000000000001 is connected to the server"]);

  report.isConnected = false;
  await expect.poll(() => sent).toContain("WATCHDOG member 0000000000000001 waits for a server");
});
