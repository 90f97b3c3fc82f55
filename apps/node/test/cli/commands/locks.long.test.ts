import { once } from "node:events";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Volume } from "../../../src/index.ts";

const workplace = useWorkplace();
let url = "";
let volume: Volume;

beforeAll(async () => {
  url = await workplace.volume("locks.hf");
  volume = await openPatientVolume(url, { name: "tester", lockLeaseMs: 600_000 });
});

afterAll(() => volume.close());

/** Runs a script under a lock, and resolves at its first output. `closed` comes when no process has that output open any more. */
async function holding(name: string, script: string) {
  const child = workplace.spawn(["lock", url, name, "--lease", "20", "--", "sh", "-c", script]);
  const closed = once(child, "close");
  child.stderr?.resume();
  const [output] = await once(child.stdout ?? child, "data");
  return { child, closed, output: String(output) };
}

test("the command gets the token and the signals, and its exit code is passed on", async () => {
  // The child prints, not its parent: a fork of a shell with a trap loses a signal that comes before it has reset that trap.
  const script =
    'trap "exit 42" TERM; (echo "$HOLDFAST_LOCK_NAME $HOLDFAST_LOCK_TOKEN"; exec sleep 100) & wait';
  const { child, closed, output } = await holding("job", script);
  const { locks } = await volume.locks({ prefix: "job" });

  child.kill("SIGTERM");

  expect(await closed).toEqual([42, null]);
  expect(output).toBe(`job ${locks[0]?.holders[0]?.token}\n`);
  expect(await volume.tryLock("job")).toBeDefined();
});

test("a command does not outlive a holdfast that is killed, and the lock goes on", async () => {
  // A forwarded signal shows that holdfast has finished starting the command.
  const script = 'trap echo USR2; (trap "" USR2; kill -s USR2 $PPID; sleep 100) & wait; wait';
  const { child, closed } = await holding("killed", script);

  child.kill("SIGKILL");

  expect(await closed).toEqual([null, "SIGKILL"]);
  expect((await volume.lock("killed")).isHeld).toBe(true);
});

test("a lost lock stops the command and its children, even if they ignore SIGTERM", async () => {
  const { closed } = await holding("lost", 'trap "" TERM; sleep 100 & echo; wait');
  const { locks } = await volume.locks({ prefix: "lost" });

  await volume.fence(locks[0]?.holders[0]?.rid ?? 0n, { operator: "test", force: true });

  expect(await closed).toEqual([5, null]);
});

test("a taken lock is listed, is not waited for with --try, and is a deadlock for a command that runs under it", async () => {
  const { token } = await volume.lock("taken");
  const env = { HOLDFAST_LOCKS_HELD: `${volume.fsid.toString(16).padStart(16, "0")}:${token}` };

  const listed = await workplace.succeed(["locks", url, "--prefix", "tak"]);
  const tried = await workplace.run(["lock", url, "taken", "--try", "--json", "--", "echo", "ran"]);
  const nested = await workplace.run(["lock", url, "taken", "--json", "--", "echo", "ran"], { env });

  expect(listed).toMatch(new RegExp(`^LOCK.*\ntaken +holds +exclusive .* ${token} +tester\n$`));
  expect([tried.code, tried.stdout, errorOf(tried).code]).toEqual([4, "", "ERR_HOLDFAST_LOCK_TIMEOUT"]);
  expect([nested.code, nested.stdout, errorOf(nested).code]).toEqual([1, "", "ERR_HOLDFAST_DEADLOCK"]);
});

test.each([
  [["--", "./no-such-program"], 127],
  [["echo", "--shared"], 2],
])("lock URL NAME %j ends with %i", async (words, code) => {
  expect(await workplace.run(["lock", url, "free", ...words])).toMatchObject({ code, stdout: "" });
});
