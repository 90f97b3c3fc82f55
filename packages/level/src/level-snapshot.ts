import { AbstractSnapshot } from "abstract-level";
import type { SharedSnapshot } from "./shared-snapshot.ts";

// The declared class lacks the constructor that implementations call.
const Base: new (options: object) => AbstractSnapshot = AbstractSnapshot;

/** An explicit snapshot: one moment for the writes of all processes. */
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

  /** Resolves when its moment has passed: no write that another process begins afterwards is in it. */
  async ready(): Promise<void> {
    await this.shared.items;
  }

  /** @internal */
  _close(): Promise<void> {
    return this.shared.release();
  }
}
