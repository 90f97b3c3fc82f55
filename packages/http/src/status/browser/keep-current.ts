/* Runs in the browser. The page gets the text of this function, so it must use nothing else of its module. */

/** Fetches the page each second while it is visible and not paused. When no figures come, the old ones stay and are marked as old. */
export async function keepCurrent(patch: (shown: ChildNode, fresh: ChildNode) => void): Promise<void> {
  const EVERY_MS = 1000;
  // Longer than the member waits for its server.
  const WAIT_MS = 5000;
  // Methods, because some bundlers wrap named functions in a helper that the page would lack.
  const page = {
    isPaused: false,

    say(tone: string, text: string): void {
      const state = document.querySelector("#state");
      state?.setAttribute("class", tone);
      // A screen reader speaks each change.
      if (state !== null && state.textContent !== text) state.textContent = text;
    },

    async load(): Promise<Document> {
      const url = location.origin + location.pathname + location.search;
      const response = await fetch(url, { signal: AbortSignal.timeout(WAIT_MS) });
      const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
      // A refusal is plain text.
      if (response.status === 403) fresh.body.id = "state";
      return fresh;
    },

    show(fresh: Document | undefined): void {
      if (fresh?.querySelector("#heading time") instanceof Element) return page.update(fresh);
      const reason = fresh?.querySelector("#state")?.textContent ?? "This member does not answer.";
      const time = document.querySelector("time")?.textContent;
      page.say("bad", time === undefined ? reason : `${reason} The figures below are of ${time}.`);
      document.title = "No answer · Holdfast";
    },

    update(fresh: Document): void {
      const focused = document.activeElement;
      const section = focused?.closest("section");
      for (const part of ["title", "#heading", "#state", "main"]) {
        const [shown, model] = [document.querySelector(part), fresh.querySelector(part)];
        if (shown !== null && model !== null) patch(shown, model);
      }
      if (section?.hidden === true) {
        // The card has become empty. The first one is always there.
        const first = section.parentElement?.querySelector<HTMLElement>("section[tabindex]:not([hidden])");
        first?.focus({ preventScroll: true });
      } else if (focused?.isConnected === false) section?.focus({ preventScroll: true });
      // A node that has moved has lost the focus.
      else if (focused instanceof HTMLElement && focused !== document.activeElement)
        focused.focus({ preventScroll: true });
    },
  };

  const button = document.querySelector("button");
  button?.removeAttribute("hidden");
  button?.addEventListener("click", () => {
    page.isPaused = !page.isPaused;
    button.textContent = page.isPaused ? "Resume updates" : "Pause updates";
    page.say("paused", page.isPaused ? "Paused: the figures below are not updated." : "Updating.");
  });
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
    if (page.isPaused || document.hidden) continue;
    const fresh = await page.load().catch(() => undefined);
    if (!page.isPaused) page.show(fresh);
  }
}
