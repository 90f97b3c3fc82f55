/**
 * Runs a step of upkeep, which a later run makes up for. A stop is the normal end of a service, so the step that it cancels has not failed.
 * Resolves with undefined then.
 */
export async function unlessStopped<T>(signal: AbortSignal, step: () => Promise<T>): Promise<T | undefined> {
  try {
    return signal.aborted ? undefined : await step();
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  }
}
