/** Turns what a call throws into a rejection, as an async function does. But it makes no promise of its own. */
export function settling<R>(call: () => Promise<R>): Promise<R> {
  try {
    return call();
  } catch (error) {
    return Promise.reject(error);
  }
}
