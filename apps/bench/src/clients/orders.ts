/* What the processes of the measurement of clients share. */

/** Small items in the volume. */
export const ITEMS_COUNT = 4000;

/** How to reach the member. */
export interface Meeting {
  readonly address: string;
  readonly keys: { readonly crowd: string; readonly greedy: string };
}

/** What the neighbour of the crowd does. */
export const HABITS = {
  unknown: "connects with an unknown key, 8 at a time",
  connections: "opens more connections than its key allows",
  gets: "keeps 10,000 gets under way",
  puts: "keeps 10,000 puts under way",
  scans: "keeps 64 whole scans under way",
  long: "keeps 200 gets of 1 MiB under way",
  deaf: "asks for 200 values of 1 MiB, and reads nothing",
} as const;

/** Tells the neighbour what to do. It answers with the number of calls for each outcome. */
export interface Order extends Meeting {
  readonly habit: keyof typeof HABITS;
  readonly durationMs: number;
}
