/*
 * The volume, the origin and the processes of a run.
 */
import { join } from "node:path";
import { type Child, startModule } from "@holdfast/processes";
import { generatedContent, startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import { makeVolume, openVolume } from "holdfast";
import { bundleActor } from "./bundle-actor.ts";
import {
  OBJECT,
  type Order,
  type Span,
  type Report,
  type Role,
  type Scene,
  STORE,
  WARM_UP,
} from "./orders.ts";

const MIB = 1 << 20;

/** Room for the blocks of killed members, so that the cache never evicts. */
const SPARE_MIB = { least: 256, forEachMib: 8, most: 2048 };

/** A member in a process of its own. */
export interface Actor {
  readonly pid: number;
  /** One order at a time. */
  ask(order: Order): Promise<boolean>;
  signal(name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void;
}

/** Starts processes, and ends all of them with the run. */
export class Cast {
  readonly scene: Scene;
  readonly origin: TestOrigin;
  /** Rejects when a process ends that was not killed. */
  readonly failure: Promise<never>;
  readonly #program: string;
  readonly #living: Set<Child<Order, Report>> = new Set();
  #fail: (error: Error) => void = () => {};
  #isOver = false;

  private constructor(scene: Scene, origin: TestOrigin, program: string) {
    this.#program = program;
    this.scene = scene;
    this.origin = origin;
    this.failure = new Promise((_resolve, reject) => (this.#fail = reject));
  }

  /** Makes a volume in `directory`, with an empty cache of a new origin. */
  static async prepare(directory: string, sizeBytes: number): Promise<Cast> {
    const url = join(directory, "volume.hf");
    const sizeMib = sizeBytes / MIB;
    const spareMib = Math.min(SPARE_MIB.most, SPARE_MIB.least + SPARE_MIB.forEachMib * sizeMib);
    await makeVolume(url, { sizeBytes: BigInt(Math.ceil(1.5 * sizeMib + spareMib) * MIB) });
    const volume = await openVolume(url);
    // The volume does not hold the origin's address, so readers cannot fetch.
    await volume.objects(STORE, { fetch: false }).finally(() => volume.close());
    const program = await bundleActor(directory);
    const origin = await startTestOrigin({
      [OBJECT]: generatedContent(sizeBytes),
      [WARM_UP]: generatedContent(2 * MIB, 1),
    });
    return new Cast(
      { url, originUrl: origin.url, sizeBytes, logPath: join(directory, "log") },
      origin,
      program,
    );
  }

  /** Resolves when the process has opened the cache. */
  async start(role: Role, onRead?: (read: Span) => void): Promise<Actor> {
    if (this.#isOver) throw new Error("the run is over");
    const scene = JSON.stringify({ ...this.scene, role });
    const child = startModule<Order, Report>(this.#program, [scene], { name: role });
    const pid = child.process.pid ?? NaN;
    let isKilled = false;
    this.#living.add(child);
    child.process.on("message", (report: Report) => isAnswer(report) || onRead?.(report));
    void child.ended.then((ending) => {
      this.#living.delete(child);
      if (!isKilled) this.#fail(new Error(`${role} ${pid} ended with ${ending}`));
    });
    // A killed actor never answers, and that is no failure of the run.
    const answerOf = async (answer: Promise<Report>): Promise<boolean> =>
      (await Promise.race([answer.catch(() => this.failure), this.failure])) === true;
    await answerOf(child.next({ isAnswer }));
    return {
      pid,
      ask: (order) => answerOf(child.ask(order, { isAnswer })),
      signal(name) {
        isKilled ||= name === "SIGKILL";
        child.signal(name);
      },
    };
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await Promise.all([...this.#living].map((child) => child.stop("SIGKILL")));
    await this.origin.close();
  }
}

function isAnswer(report: Report): report is boolean {
  return typeof report === "boolean";
}
