/*
 * Processes and their fence agent, of which a test says what becomes of them.
 */
import type {
  FenceAgent,
  FenceAnswer,
  FenceScope,
  FenceTarget,
  ProcessIdentity,
  Processes,
} from "@holdfast/environment";

/** A process, and whether its device is on its host. */
type PlacedProcess = ProcessIdentity & { readonly isDeviceLocal: boolean };

/** The process with this id on the host of every test. */
export function processOf(pid: number, difference: Partial<PlacedProcess> = {}): PlacedProcess {
  const host = { hostName: "host-1", bootId: "boot-1", namespace: 9n, isDeviceLocal: true };
  return { ...host, pid, startTime: BigInt(1000 + pid), ...difference };
}

/** Processes of one host: a test says which are gone. */
export class TestProcesses implements Processes {
  readonly own: ProcessIdentity;
  readonly gone: Set<number> = new Set();
  looks = 0;

  constructor(own: ProcessIdentity = processOf(1)) {
    this.own = own;
  }

  isGone({ pid, bootId }: ProcessIdentity): Promise<boolean> {
    this.looks += 1;
    return Promise.resolve(bootId === this.own.bootId && this.gone.has(pid));
  }
}

/** A fence agent whose answers a test gives. */
export class TestAgent implements FenceAgent {
  readonly asked: FenceTarget[] = [];
  readonly cancelled: bigint[] = [];
  readonly scope: FenceScope;
  readonly #answers: ((answer: FenceAnswer) => void)[] = [];

  /** @param scope - By default single processes, because the processes of a test share one host. */
  constructor(scope: FenceScope = "process") {
    this.scope = scope;
  }

  fence(target: FenceTarget): ReturnType<FenceAgent["fence"]> {
    const answer = Promise.withResolvers<FenceAnswer>();
    this.asked.push(target);
    this.#answers.push((said) => answer.resolve(said));
    const cancel = (): void => {
      this.cancelled.push(target.rid);
      answer.resolve({ rid: target.rid, isConfirmed: false, detail: "cancelled" });
    };
    return { answer: answer.promise, cancel };
  }

  /** Answers the oldest question. */
  answer(isConfirmed: boolean, rid?: bigint): void {
    const index = this.asked.length - this.#answers.length;
    this.#answers.shift()?.({ rid: rid ?? this.asked[index]?.rid ?? 0n, isConfirmed, detail: "said so" });
  }
}
