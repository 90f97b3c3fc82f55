import { SeededRandom } from "@holdfast/memory-ports/seeded-random";

/** The choices of one seed. */
export class Dice extends SeededRandom {
  below(bound: number): number {
    return this.u32() % bound;
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<T>(choices: readonly [T, ...T[]]): T {
    return choices[this.below(choices.length)] ?? choices[0];
  }
}
