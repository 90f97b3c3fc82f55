import { cancellable } from "@holdfast/environment/internal";
import { type Child, startModule } from "@holdfast/processes";
import { PATIENCE_MS } from "../../../until.ts";
import { Calls, type Message } from "./calls.ts";
import type { DrillCalls } from "./faulty-bucket.ts";
import type { ServiceCalls } from "./service-process.ts";

/** A process as the drill sees it. It serves one seed after the other, because a start costs more than most faults. */
export class Actor {
  isKilled = false;
  readonly #child: Child<Message>;
  readonly #bucket: Partial<DrillCalls> = {};
  readonly #calls: Calls<ServiceCalls> = new Calls(this.#bucket, (message) => this.#child.tell(message));
  readonly #ended: AbortController = new AbortController();

  constructor(program: string) {
    this.#child = startModule(program, [], { serialization: "advanced" });
    this.#child.process.on("message", (message: Message) => void this.#calls.hear(message));
    void this.#child.ended.then((ending) =>
      this.#ended.abort(new Error(`the process has ended with ${ending}`)),
    );
  }

  connect(bucket: DrillCalls): void {
    Object.assign(this.#bucket, bucket);
  }

  /** @throws Error also if the process ends or hangs. */
  async call<Name extends keyof ServiceCalls>(
    name: Name,
    ...values: Parameters<ServiceCalls[Name]>
  ): Promise<Awaited<ReturnType<ServiceCalls[Name]>>> {
    const timer = setTimeout(() => this.#ended.abort(new Error(`${name} hangs`)), PATIENCE_MS);
    try {
      return await cancellable(Promise.resolve(this.#calls.call(name, ...values)), this.#ended.signal, name);
    } finally {
      clearTimeout(timer);
    }
  }

  signal(name: "SIGSTOP" | "SIGCONT"): void {
    this.#child.signal(name);
  }

  async kill(): Promise<void> {
    this.isKilled = true;
    await this.#child.stop("SIGKILL");
  }
}
