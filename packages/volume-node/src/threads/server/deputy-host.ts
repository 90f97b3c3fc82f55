/* The single server thread that the deputies of all volumes share. It lives from the first deputy until the last one has ended. */
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { onThreadExit } from "@holdfast/monitoring";
import { createLimiter, type Limiter } from "../../limiter.ts";
import { startServerWorker } from "./start-server-worker.ts";

/** One deputy's registration with the shared thread. */
export interface Place {
  readonly port: MessagePort;
  /** Keeps the process alive until the place is released. */
  readonly keepAlive: () => void;
  /** Unregisters the deputy. For the last deputy, it resolves when the thread has ended. */
  readonly release: () => Promise<void>;
}

interface Tenant {
  readonly onThreadEnded: (cause: unknown) => void;
  keepsAlive: boolean;
}

interface Thread {
  readonly worker: Worker;
  readonly tenants: Set<Tenant>;
}

/** Starts and ends the thread. */
export class DeputyHost {
  /** Runs hand-overs one at a time. Concurrent ones would make each successor miss its election. */
  readonly queueHandOver: Limiter = createLimiter(1);
  readonly #startWorker: () => Worker;
  #thread: Thread | undefined;

  constructor(start: () => Worker = startServerWorker) {
    this.#startWorker = start;
  }

  /** The number of deputies in the thread. */
  get placesCount(): number {
    return this.#thread?.tenants.size ?? 0;
  }

  /** @param onThreadEnded - Called if the thread ends while the place is taken. @throws the error of starting the thread. */
  take(onThreadEnded: Tenant["onThreadEnded"]): Place {
    const thread = (this.#thread ??= this.#start());
    const { worker, tenants } = thread;
    const tenant: Tenant = { onThreadEnded, keepsAlive: false };
    const { port1: port, port2: farPort } = new MessageChannel();
    worker.postMessage(farPort, [farPort]);
    tenants.add(tenant);
    return {
      port,
      keepAlive: () => {
        tenant.keepsAlive = true;
        if (tenants.has(tenant)) worker.ref();
      },
      release: async () => {
        port.close();
        tenants.delete(tenant);
        if (![...tenants].some(({ keepsAlive }) => keepsAlive)) worker.unref();
        if (tenants.size > 0) return;
        if (this.#thread === thread) this.#thread = undefined;
        await worker.terminate();
      },
    };
  }

  #start(): Thread {
    const thread: Thread = { worker: this.#startWorker(), tenants: new Set() };
    onThreadExit(thread.worker, (cause) => {
      if (this.#thread === thread) this.#thread = undefined;
      for (const { onThreadEnded } of thread.tenants) onThreadEnded(cause);
    });
    thread.worker.unref();
    return thread;
  }
}
