/* A worker, a script or the auditor of the run `starved`. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Note, type Order, type Schedule, type Setting, sharedNowMs } from "./orders.ts";
import { openService } from "./services.ts";

// The parent passes nothing else.
const setting = JSON.parse(process.argv[2] ?? "") as Setting;
process.on("disconnect", () => process.exit(1));

const service = await openService(setting, tell);
switch (setting.role) {
  case "script":
    await service.countScript();
    await close();
    break;
  case "auditor":
    tell({ type: "counted", counters: await service.counters() });
    await close();
    break;
  case "worker":
    await service.work();
    process.on("message", (order: Order) => void (order.type === "serve" ? serve(order) : close()));
    tell({ type: "opened" });
}

function tell(note: Note): void {
  process.send?.(note);
}

/** Requests come at their moments, whether the earlier ones are answered or not. */
async function serve({ firstNumber, count, firstMs, everyMs }: Schedule): Promise<void> {
  for (let index = 0; index < count; index++) {
    const plannedMs = firstMs + index * everyMs;
    while (sharedNowMs() < plannedMs) await sleep(Math.ceil(plannedMs - sharedNowMs()));
    void answer(firstNumber + index, plannedMs);
  }
}

async function answer(number: number, plannedMs: number): Promise<void> {
  try {
    await service.request(number);
    tell({ type: "answered", number, plannedMs, tookMs: sharedNowMs() - plannedMs });
  } catch (error) {
    tell({ type: "failed", error: String(error) });
  }
}

/** The process then ends by itself, behind its last note. */
async function close(): Promise<void> {
  await service.close();
  process.channel?.unref();
}
