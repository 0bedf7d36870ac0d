// This node's recent measurements, from the stream's `samples` events.
import { onEvent } from './stream.js';

/**
 * @typedef {object} Sample One second. Times are in milliseconds, and missing if there was nothing to measure.
 * @property {number} at
 * @property {number} requests
 * @property {number} writes
 * @property {number} [p50]
 * @property {number} [p99]
 * @property {number} [fsyncP50]
 * @property {number} [fsyncP99]
 * @property {number} storeBytes
 * @property {number} memoryBytes
 */

const historyMs = 300_000;

const changes = new EventTarget();

/** @type {Sample[]} */
let samples = [];

// Each new connection repeats the node's history.
onEvent('samples', (/** @type {Sample[]} */ added) => {
  if (added.length === 0) return;
  const oldest = added[added.length - 1].at - historyMs;
  samples = [...samples.filter(({ at }) => at < added[0].at), ...added].filter(({ at }) => at >= oldest);
  changes.dispatchEvent(new Event('change'));
});

/**
 * Calls the handler now, and whenever there are new samples.
 * @param {(samples: Sample[]) => void} handler
 * @param {AbortSignal} signal
 */
export function onSamples(handler, signal) {
  changes.addEventListener('change', () => handler(samples), { signal });
  handler(samples);
}
