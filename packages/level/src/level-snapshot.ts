import { AbstractSnapshot } from "abstract-level";
import type { SharedSnapshot } from "./shared-snapshot.ts";

// The declared class lacks the constructor that implementations call.
const Base: new (options: object) => AbstractSnapshot = AbstractSnapshot;

/** An explicit snapshot: the state of the database at one point in time, with the writes of all processes. */
export class LevelSnapshot extends Base {
  /** @internal */
  readonly shared: SharedSnapshot;
  /** @internal */
  readonly database: object;

  /** @internal */
  constructor(
    options: object,
    { shared, database }: { readonly shared: SharedSnapshot; readonly database: object },
  ) {
    super(options);
    this.shared = shared;
    this.database = database;
  }

  /** Resolves when the snapshot is established. It contains no write that another process begins afterwards. */
  async ready(): Promise<void> {
    await this.shared.items;
  }

  /** @internal */
  _close(): Promise<void> {
    return this.shared.release();
  }
}
