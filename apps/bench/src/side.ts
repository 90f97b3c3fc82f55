/** One store at one size. */
export interface Side {
  readonly kind: "holdfast" | "better-sqlite3";
  /** The path of the store's module. */
  readonly module: string;
  readonly folder: string;
  readonly count: number;
}
