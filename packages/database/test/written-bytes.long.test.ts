import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

const MIB = 1024 * 1024;

test.runIf(process.platform === "linux")("the metrics account for the bytes that a load writes", async () => {
  const program = new Program(
    await newFolder(),
    `const { readFileSync } = await import("node:fs");
    const { createServer } = await import("node:http");
    const { createStatusHandler } = await import(HOLDFAST);
    const written = () => Number(/wchar: (\\d+)/.exec(readFileSync("/proc/self/io", "utf8"))[1]);
    const db = await open(folder);
    const server = createServer(createStatusHandler(db)).listen(0, "127.0.0.1");
    const before = written();
    for (let batch = 0; batch < 40; batch += 1)
      await db.batch(Array.from({ length: 256 }, () => ({ key: crypto.randomUUID(), value: "x".repeat(1024) })));
    console.log(JSON.stringify({ port: server.address().port, kernelBytes: written() - before }));`,
  );
  const { port, kernelBytes } = JSON.parse(String(await program.line()));
  let causes: Record<string, number> = {};
  const countedBytes = async (): Promise<number> => {
    const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    const samples = text.matchAll(/^holdfast_written_bytes_total\{.*cause="(.+?)".*\} (\d+)$/gm);
    causes = Object.fromEntries(Array.from(samples, ([, cause, bytes]) => [cause, Number(bytes)]));
    return "merge-1" in causes ? Object.values(causes).reduce((sum, bytes) => sum + bytes, 0) : 0;
  };

  // The kernel also counts sockets and saved bytecode.
  await expect.poll(countedBytes).toBeGreaterThan(0.8 * kernelBytes);

  expect(causes["journal"]).toBeGreaterThan(10 * MIB);
  expect(causes["journal"]).toBeLessThan(12 * MIB);
  expect(causes["flush"]).toBeGreaterThan(8 * MIB);
  expect(causes["growth"]).toBeGreaterThanOrEqual(16 * MIB);
});
