/*
 * A scan that goes on in its moment through another member of the same volume (W15 in docs/protocols/outcomes.md).
 */
import { invariant } from "@holdfast/environment";
import { rest } from "../scans/key-ranges.ts";
import type { Moment } from "../scans/moment.ts";
import { findBinding } from "./binding.ts";
import type { Dataset, Entry, ScanOptions } from "./dataset.ts";
import { type ScanPlan, scanPlanOf } from "./scan-options.ts";

/** One scan. */
export class ResumableScan {
  readonly #options: ScanOptions;
  /** Undefined until the caller has a page. */
  #left: ScanPlan | undefined;

  constructor(options: ScanOptions) {
    this.#options = options;
  }

  /** The pages that no earlier call has yielded. */
  pages(dataset: Dataset): AsyncGenerator<readonly Entry[], void, void> {
    const binding = findBinding(dataset);
    invariant(binding?.pages !== undefined, "a dataset can be scanned");
    let moment: Moment | undefined;
    return binding.pages(() => {
      const plan = this.#left ?? scanPlanOf(binding, this.#options);
      return {
        ...plan,
        onMoment: (taken) => void (moment = taken),
        onPage: (page) => {
          const { range, limit, isReverse } = this.#left ?? plan;
          // A scan without a lasting moment has only one page.
          const after = moment && range && rest(range, page.at(-1)?.key, isReverse);
          this.#left = { ...plan, moment, range: after, limit: limit - page.length };
        },
      };
    });
  }
}
