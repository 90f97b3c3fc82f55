import { expect, test } from "vitest";
import { type Gathered, Gatherer, type Gathering } from "../src/internal.ts";

/** Commits texts, and refuses each commit that has "bad". The result of a step is its text in capitals. */
function rig(overrides: Partial<Gathering<string>> = {}) {
  const commits: string[] = [];
  const gatherer = new Gatherer<string>({
    commit(steps) {
      if (steps.includes("bad")) return Promise.reject(new RangeError("bad"));
      commits.push(steps.join());
      return Promise.resolve(steps.map((step) => step.toUpperCase()));
    },
    maySplit: (error) => error instanceof RangeError,
    bytesMax: 8,
    ...overrides,
  });
  const added: Gathered<string>[] = [];
  const add = (step: string, signal?: AbortSignal): Promise<unknown> =>
    new Promise((resolve) => {
      const gathered = { step, sizeBytes: step.length, signal, resolve, reject: resolve };
      added.push(gathered);
      gatherer.add(gathered);
    });
  return { commits, gatherer, add, added };
}

test("the steps of one turn share commits up to their size, in their order", async () => {
  const { commits, add } = rig();

  const results = await Promise.all(["one", "two", "three", "a long step", "x"].map((step) => add(step)));

  expect(results).toEqual(["ONE", "TWO", "THREE", "A LONG STEP", "X"]);
  expect(commits).toEqual(["one,two", "three", "a long step", "x"]);
});

test.each([
  ["only its own step if the error may concern one", true, ["A", new RangeError("bad"), "B"]],
  ["all its steps otherwise", false, [1, 2, 3].map(() => new RangeError("bad"))],
])("a refused commit fails %s", async (_name, maySplit, expected) => {
  const { add } = rig({ maySplit: () => maySplit });

  expect(await Promise.all(["a", "bad", "b"].map((step) => add(step)))).toEqual(expected);
});

test("steps for which a commit gives no result are committed next", async () => {
  const { add } = rig({ commit: (steps) => Promise.resolve([steps.join()]) });

  expect(await Promise.all(["a", "b", "c"].map((step) => add(step)))).toEqual(["a,b,c", "b,c", "c"]);
});

test("a withdrawn or aborted step is not committed", async () => {
  const { commits, gatherer, add, added } = rig();
  void add("a");
  const rest = Promise.all([add("b", AbortSignal.abort("gone")), add("c")]);
  const [first, , last] = added;

  expect(first && gatherer.withdraw(first)).toBe(true);

  expect([await rest, commits]).toEqual([["gone", "C"], ["c"]]);
  expect(last && gatherer.withdraw(last)).toBe(false);
});

test("a shared commit is aborted only when all its callers have given up", async () => {
  const aborters = [new AbortController(), new AbortController()];
  const seen: unknown[] = [];
  const { add } = rig({
    commit(_steps, signal) {
      for (const aborter of aborters) {
        aborter.abort();
        seen.push(signal?.aborted);
      }
      return Promise.resolve();
    },
  });

  await Promise.all(aborters.map(({ signal }) => add("a", signal)));

  expect(seen).toEqual([false, true]);
});

test("only the first commit takes a step without a wait, and only up to its size", async () => {
  const duringCommit: boolean[] = [];
  const { gatherer, add } = rig({
    commit: () => Promise.resolve(void duringCommit.push(gatherer.takesAtOnce(1))),
  });
  const added = add("five.");

  expect([gatherer.takesAtOnce(3), gatherer.takesAtOnce(4)]).toEqual([true, false]);
  await added;
  expect(duringCommit).toEqual([false]);
});
