// Keeps a view's data current at a bounded cost to the cluster.

/** `eng/check dashboard` simulates this interval. */
const pauseMs = 2000;
const pauseMsMax = 10_000;

/**
 * Returns a function that asks for a reload. Reloads do not overlap, and the pause between them grows if they are slow.
 * @param {() => Promise<unknown>} load It must handle its errors.
 * @param {AbortSignal} signal
 */
export function throttled(load, signal) {
  let [isWanted, isBusy] = [false, false];
  return async () => {
    isWanted = true;
    if (isBusy) return;
    for (isBusy = true; isWanted && !signal.aborted;) {
      isWanted = false;
      const startedAt = performance.now();
      await load();
      const pause = Math.min(pauseMsMax, Math.max(pauseMs, 10 * (performance.now() - startedAt)));
      await new Promise((resolve) => setTimeout(resolve, pause));
    }
    isBusy = false;
  };
}

/**
 * Data that is loaded again and again. Only the latest load counts, and the data stays if the node does not respond.
 * @template T
 */
export class Resource {
  /** @type {T | null} */
  data = null;

  /** @type {unknown} */
  error = null;

  #fetch;
  #onChange;
  #signal;
  #loading = new AbortController();
  #latest = Promise.resolve();

  /**
   * @param {(signal: AbortSignal) => Promise<T>} fetch
   * @param {() => void} onChange
   * @param {AbortSignal} signal
   */
  constructor(fetch, onChange, signal) {
    this.#fetch = fetch;
    this.#onChange = onChange;
    this.#signal = signal;
  }

  /** Resolves when this load, or one that has replaced it, is done. */
  load() {
    this.#loading.abort();
    this.#loading = new AbortController();
    return (this.#latest = this.#run(AbortSignal.any([this.#signal, this.#loading.signal])));
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<void>}
   */
  async #run(signal) {
    const { data, error } = await this.#fetch(signal).then(
      (result) => ({ data: result, error: null }),
      (caught) => ({ data: caught?.status === 0 ? this.data : null, error: caught }));
    if (signal.aborted) return this.#signal.aborted ? undefined : this.#latest;
    [this.data, this.error] = [data, error];
    return this.#onChange();
  }
}

/**
 * Calls a function every second, for countdowns.
 * @param {() => void} tick
 * @param {AbortSignal} signal
 */
export function everySecond(tick, signal) {
  const timer = setInterval(() => (signal.aborted ? clearInterval(timer) : document.hidden || tick()), 1000);
}
