/* Records when the last backup was completed. */
import { Command, EMPTY_BODY } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** Records the time of a backup. A retry after a fail-over is harmless: it only shifts the time by the length of the fail-over. */
export class BackupService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.backedUp, () => this.#record()],
  ]);
  readonly #context: ServiceContext;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  async #record(): Promise<Uint8Array> {
    const { committer, clock } = this.#context;
    await committer.mutate((trees) => {
      trees.amend({ lastBackupMs: Math.max(1, Math.floor(clock.wallMs())) });
      return Promise.resolve();
    });
    return EMPTY_BODY;
  }
}
