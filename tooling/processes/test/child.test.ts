import { expect, onTestFinished, test } from "vitest";
import { type Child, start, Transcript } from "../src/index.ts";

const ECHO = `process.on("message", (message) => process.send(message))`;

test("questions that overlap get their answers in order", async () => {
  const child = run(ECHO);

  expect(await Promise.all([child.ask("a"), child.ask("b")])).toEqual(["a", "b"]);
});

test("a question that recognises its answer leaves other messages to later questions", async () => {
  const child = run(ECHO);

  const late = child.next({ isAnswer: (message) => message === "b" });
  const early = child.ask("a");
  child.tell("b");

  expect(await Promise.all([late, early])).toEqual(["b", "a"]);
});

test("a question fails when the child ends, and so does each later one", async () => {
  const child = run(`process.on("message", () => process.exit(3))`);

  await expect(child.ask("a")).rejects.toThrow("child has ended with 3");
  await expect(child.ask("b")).rejects.toThrow("child has ended with 3");
});

test("the printed text has the standard output before the standard error, and needs pipes", async () => {
  const words = [process.execPath, "-e", `console.error("second"); console.log("first")`];

  expect(await start(words, { stdio: "pipe" }).printed()).toBe("first\nsecond\n");
  await expect(start(words, { stdio: "ignore" }).printed()).rejects.toThrow("is not a pipe");
});

test("an answer that is sent just before the exit arrives", async () => {
  const child = run(`process.on("message", () => process.send("last", () => process.exit()))`);

  expect(await child.ask("a")).toBe("last");
});

test("a child that stands still exhausts the patience, and can be killed", async () => {
  const child = run(ECHO);

  child.signal("SIGSTOP");

  await expect(child.ask("a", { patienceMs: 10 })).rejects.toThrow("did not answer within 10 ms");
  expect(await child.stop("SIGKILL")).toBe("SIGKILL");
});

test("a child ends in order when its channel closes, and a further stop changes nothing", async () => {
  const child = run(ECHO);
  await child.ask("a");

  expect([await child.stop("disconnect"), await child.stop("SIGKILL")]).toEqual([0, 0]);
});

test("a program that is missing ends with its error", async () => {
  const child = start(["holdfast-no-such-program"], { stdio: ["ignore", "ignore", "ignore", "ipc"] });

  await expect(child.next()).rejects.toThrow("ENOENT");
  expect(await child.stop("SIGKILL")).toContain("ENOENT");
});

test("the signal for a detached child reaches its own children", async () => {
  const child = start(["sh", "-c", "sleep 600 & echo started; wait"], {
    detached: true,
    stdio: ["ignore", "pipe"],
  });
  const output = new Transcript(child.process.stdout);
  await output.firstLine();

  await child.stop("SIGKILL");

  // The pipe closes only when `sleep` has ended too.
  expect(await output.whole).toBe("started\n");
});

test("a wait for output that never comes fails with what was printed", async () => {
  const output = new Transcript(run(`console.log("one")`).process.stdout);

  expect(await output.firstLine()).toBe("one");
  await expect(output.until(/two/)).rejects.toThrow("did not print /two/:\none");
});

function run(source: string): Child {
  const child = start([process.execPath, "-e", source], {
    name: "child",
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  onTestFinished(async () => void (await child.stop("SIGKILL")));
  return child;
}
