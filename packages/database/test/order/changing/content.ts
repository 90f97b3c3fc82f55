/* What a folder holds, as the programs expect it. */

/** The datasets of the programs. Handles read "values" as "json" or "structured", and "texts" as "text" or "bytes". */
export type Part = "values" | "texts";

export interface Item {
  readonly value: unknown;
  /** True if only "structured" may be able to read it. */
  readonly isStructured?: boolean;
  readonly expires?: boolean;
  /** The handle or process with which it ends. */
  readonly owner?: object | undefined;
}

export interface Content extends Record<Part, Map<string, Item>> {
  /** The ids of the waiting jobs, in their order. */
  readonly jobs: string[];
  /** The points of each record in the collection. */
  readonly players: Map<string, number>;
}

export const KEYS: readonly string[] = ["ka", "kb", "kc", "k\u{1F600}"];

/** They sort before the keys of the programs, so that a scan reaches those in its third page. */
export const BALLAST: readonly string[] = Array.from({ length: 2100 }, (_, index) => `b${1000 + index}`);

export function emptyContent(): Content {
  return { values: new Map(), texts: new Map(), jobs: [], players: new Map() };
}

/** What a backup has. */
export function copyOf({ values, texts, jobs, players }: Content): Content {
  const lasting = (items: Map<string, Item>): Map<string, Item> =>
    new Map([...items].filter(([, { owner }]) => owner === undefined));
  return { values: lasting(values), texts: lasting(texts), jobs: [...jobs], players: new Map(players) };
}

export function endOwner(content: Content, owner: object): void {
  for (const items of [content.values, content.texts])
    for (const [key, item] of items) if (item.owner === owner) items.delete(key);
}

export function entriesOf(items: Map<string, Item>): (readonly [string, unknown])[] {
  return KEYS.flatMap((key) => (items.has(key) ? [[key, items.get(key)?.value] as const] : []));
}
