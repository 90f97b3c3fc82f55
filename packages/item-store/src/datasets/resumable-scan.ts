/*
 * A scan that can resume at the same point in time through another member of the same volume (W15 in
 * docs/internals/protocols/recovery.md).
 */
import { invariant } from "@holdfast/environment";
import { rest } from "../keys/key-ranges.ts";
import type { Moment } from "../scans/moment.ts";
import type { ScanAttempt } from "../scans/short-scan.ts";
import { findBinding, tryScan } from "../handles/binding.ts";
import type { Dataset } from "./dataset.ts";
import type { Entry, ScanOptions } from "../types/items.ts";
import { type ScanPlan, scanPlanOf } from "../handles/scan-options.ts";

/** A scan that remembers its position and its point in time. */
export class ResumableScan {
  readonly #options: ScanOptions;
  readonly #values: ScanPlan["values"];
  /** The plan for the rest of the scan. Undefined until the first page was delivered. */
  #left: ScanPlan | undefined;

  /** @param values - "lent": the values of pages are views of caches. The caller copies what it changes or gives away. */
  constructor(options: ScanOptions, values: ScanPlan["values"] = "copied") {
    this.#values = values;
    this.#options = options;
  }

  /** Before {@link pages}: tries to find all items in one pass. */
  tryAll(dataset: Dataset): ScanAttempt {
    const binding = findBinding(dataset);
    return binding && tryScan(binding, scanPlanOf(binding, this.#options, this.#values));
  }

  /** The pages that no earlier call has yielded. */
  pages(dataset: Dataset): AsyncGenerator<readonly Entry[], void, void> {
    const binding = findBinding(dataset);
    invariant(binding?.pages !== undefined, "a dataset can be scanned");
    let moment: Moment | undefined;
    return binding.pages(() => {
      const plan = this.#left ?? scanPlanOf(binding, this.#options);
      const { range, limit, expectedItems, isReverse, signal } = plan;
      // The fields are listed, because spreading the plan would slow a short scan by 5%.
      return {
        range,
        limit,
        expectedItems,
        isReverse,
        signal,
        values: this.#values,
        moment: plan.moment,
        onMoment: (taken) => void (moment = taken),
        onPage: (page) => {
          const left = this.#left ?? plan;
          // A scan that has captured no resumable moment consists of a single page.
          const after = moment && left.range && rest(left.range, page.at(-1)?.key, isReverse);
          this.#left = {
            range: after,
            limit: left.limit - page.length,
            expectedItems,
            isReverse,
            signal,
            moment,
          };
        },
      };
    });
  }
}
