/*
 * An ordered map whose items can end: what one call may find in it, and what it leaves behind.
 *
 * A call is a list of steps that all take effect at one moment. An end is a call of its own with one step, which removes items.
 */

/** The lifetime of an item; a permanent one has neither field. */
export interface Life {
  /** Milliseconds of the wall clock. */
  readonly endMs?: number | undefined;
  readonly owner?: string | undefined;
}

/** A living item. */
export interface Item extends Life {
  readonly value: string;
}

/** The keys from `first` to `final`, both included. */
export interface KeySpan {
  readonly first: string;
  readonly final: string;
}

/** One thing that a call found or did. */
export type Step =
  | { readonly type: "get"; readonly key: string; readonly value: string | undefined }
  /** The key held anything but this. */
  | { readonly type: "differ"; readonly key: string; readonly value: string | undefined }
  | {
      readonly type: "lifetime";
      readonly key: string;
      readonly found: { readonly endMs: number | undefined; readonly isOwned: boolean } | undefined;
    }
  /** `entries` are in key order. */
  | {
      readonly type: "scan";
      readonly span: KeySpan;
      readonly entries: readonly (readonly [string, string])[];
    }
  | { readonly type: "count"; readonly span: KeySpan; readonly count: number }
  | { readonly type: "put"; readonly key: string; readonly value: string; readonly life: Life | "kept" }
  | { readonly type: "delete"; readonly key: string }
  | { readonly type: "delete-range"; readonly span: KeySpan }
  /** `sum` is undefined if no answer came. `life` is for a counter that the step creates. */
  | {
      readonly type: "increment";
      readonly key: string;
      readonly by: number;
      readonly sum: number | undefined;
      readonly life: Life;
    }
  | { readonly type: "expire"; readonly endMs: number }
  | { readonly type: "end-owner"; readonly owner: string };

/** The map at one point of the serial order. */
export interface ItemState {
  readonly items: ReadonlyMap<string, Item>;
  /** The latest end that has come. */
  readonly nowMs: number;
  readonly endedOwners: readonly string[];
}

/** The map before the first call. */
export const NO_ITEMS: ItemState = { items: new Map(), nowMs: 0, endedOwners: [] };

/** False for a step that only reads. */
export function isChange({ type }: Step): boolean {
  return !["get", "differ", "lifetime", "scan", "count"].includes(type);
}

/** The state after these steps; undefined if one of them cannot have found what it says. */
export function applySteps(before: ItemState, steps: readonly Step[]): ItemState | undefined {
  let state = before;
  for (const step of steps) {
    if (!isPossible(state.items, step)) return undefined;
    state = changed(state, step);
  }
  return state;
}

/** The values that a step has found. */
export function valuesSeenBy(step: Step): readonly string[] {
  if (step.type === "scan") return step.entries.map(([, value]) => value);
  return step.type === "get" && step.value !== undefined ? [step.value] : [];
}

function isPossible(items: ItemState["items"], step: Step): boolean {
  if (step.type === "get") return items.get(step.key)?.value === step.value;
  if (step.type === "differ") return items.get(step.key)?.value !== step.value;
  if (step.type === "count") return keysIn(items, step.span).length === step.count;
  if (step.type === "increment") return step.sum === undefined || step.sum === sumOf(items, step);
  if (step.type === "scan")
    return (
      keysIn(items, step.span).length === step.entries.length &&
      step.entries.every(([key, value]) => items.get(key)?.value === value)
    );
  if (step.type !== "lifetime") return true;
  const [item, { found }] = [items.get(step.key), step];
  if (item === undefined || found === undefined) return item === found;
  return item.endMs === found.endMs && (item.owner !== undefined) === found.isOwned;
}

function changed(state: ItemState, step: Step): ItemState {
  const { items } = state;
  switch (step.type) {
    case "put": {
      const life = step.life === "kept" ? items.get(step.key) : step.life;
      return withItem(state, step.key, { ...life, value: step.value });
    }
    case "increment":
      return withItem(state, step.key, {
        ...(items.get(step.key) ?? step.life),
        value: String(sumOf(items, step)),
      });
    case "delete":
      return without(state, [step.key]);
    case "delete-range":
      return without(state, keysIn(items, step.span));
    case "expire":
      return withoutEnded({ ...state, nowMs: step.endMs });
    case "end-owner":
      return withoutEnded({ ...state, endedOwners: [...state.endedOwners, step.owner] });
    case "get":
    case "differ":
    case "lifetime":
    case "scan":
    case "count":
      return state;
  }
}

function sumOf(
  items: ItemState["items"],
  { key, by }: { readonly key: string; readonly by: number },
): number {
  return Number(items.get(key)?.value ?? 0) + by;
}

function keysIn(items: ItemState["items"], { first, final }: KeySpan): readonly string[] {
  return [...items.keys()].filter((key) => key >= first && key <= final);
}

function withItem(state: ItemState, key: string, item: Item): ItemState {
  if (hasEnded(item, state)) return without(state, [key]);
  return { ...state, items: new Map(state.items).set(key, item) };
}

function withoutEnded(state: ItemState): ItemState {
  return without(
    state,
    [...state.items].flatMap(([key, item]) => (hasEnded(item, state) ? [key] : [])),
  );
}

function without(state: ItemState, keys: readonly string[]): ItemState {
  if (keys.length === 0) return state;
  const items = new Map(state.items);
  for (const key of keys) items.delete(key);
  return { ...state, items };
}

function hasEnded({ endMs = Infinity, owner }: Life, { nowMs, endedOwners }: ItemState): boolean {
  return endMs <= nowMs || (owner !== undefined && endedOwners.includes(owner));
}
