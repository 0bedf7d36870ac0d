import { h, patch, svg } from '../../../lib/dom.js';
import { formatBytes, formatCompact, formatDuration, formatLatency, formatTime } from '../../../lib/format.js';
import { onSamples } from '../../../lib/samples.js';

/** @typedef {import('../../../lib/samples.js').Sample} Sample */
/** @typedef {{from: number, to: number}} Span */

/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {(value: number) => string} format
 * @property {number} least The smallest top of the axis.
 * @property {string} [idle] Shown when there was nothing to measure.
 * @property {{name: string, field: keyof Sample, color: number}[]} series
 */

/** @type {Chart[]} */
const charts = [
  {
    title: 'Request rate', format: (value) => `${formatCompact(value < 1 ? value : Math.round(value))}/s`, least: 2,
    series: [{ name: 'This node', field: 'requests', color: 1 }, { name: 'Cluster writes', field: 'writes', color: 3 }],
  },
  {
    title: 'Request latency', format: formatLatency, least: 0.2, idle: 'No recent requests to this node',
    series: [{ name: 'p50', field: 'p50', color: 1 }, { name: 'p99', field: 'p99', color: 2 }],
  },
  {
    title: 'WAL fsync', format: formatLatency, least: 0.2, idle: 'No recent writes',
    series: [{ name: 'p50', field: 'fsyncP50', color: 1 }, { name: 'p99', field: 'fsyncP99', color: 2 }],
  },
  { title: 'Store size', format: formatBytes, least: 1024, series: [{ name: 'Size', field: 'storeBytes', color: 3 }] },
  { title: 'Memory', format: formatBytes, least: 1024, series: [{ name: 'Resident', field: 'memoryBytes', color: 4 }] },
];

const [width, height] = [1000, 100];
const spanMinMs = 30_000;

/** A longer time between samples means that the node was down, and breaks the line. */
const gapMs = 5000;

/**
 * Draws the charts. Pointing at one shows the values of that second in all of them.
 * @param {HTMLElement} root
 * @param {AbortSignal} signal
 */
export function mountCharts(root, signal) {
  /** @type {Sample[]} */
  let samples = [];
  /** @type {number | null} From 0 at the left edge to 1 at the right. */
  let pointer = null;

  /** @param {PointerEvent} event */
  function onPointer(event) {
    const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
    pointer = event.type === 'pointerleave' ? null : (event.clientX - box.left) / box.width;
    render();
  }

  function render() {
    const to = samples.at(-1)?.at ?? Date.now();
    const span = { from: Math.min(samples[0]?.at ?? to, to - spanMinMs), to };
    const at = span.from + (pointer ?? 0) * (to - span.from);
    const pointed = pointer === null ? undefined : samples.find((sample) => sample.at >= at - 500);
    patch(root, charts.map((chart) => draw(chart, samples, span, pointed, onPointer)));
  }

  onSamples((latest) => {
    samples = latest;
    render();
  }, signal);
}

/**
 * @param {Chart} chart
 * @param {Sample[]} samples
 * @param {Span} span
 * @param {Sample | undefined} pointed
 * @param {(event: PointerEvent) => void} onPointer
 */
function draw({ title, format, least, idle, series }, samples, span, pointed, onPointer) {
  const values = samples.flatMap((sample) => series.flatMap(({ field }) => sample[field] ?? []));
  const top = axisTop(Math.max(least, ...values), format === formatBytes);
  const xOf = (/** @type {number} */ at) => width * (at - span.from) / (span.to - span.from);
  const seconds = Math.round((span.to - span.from) / 1000);
  const legend = series.map(({ name, field, color }) => {
    const value = (pointed ?? samples.slice(-5).findLast((sample) => sample[field] !== undefined))?.[field];
    return h('span', {}, h('span', { class: 'swatch', style: { background: `var(--chart-${color})` } }), `${name} `,
      h('strong', {}, value === undefined ? '–' : format(value)));
  });
  const lines = series.map(({ field, color }) => {
    const runs = runsOf(samples, field).map((run) =>
      run.map((sample) => [xOf(sample.at).toFixed(1), (height * (1 - (sample[field] ?? 0) / top)).toFixed(1)]));
    const areas = runs.map((run) => `M${run[0][0]},${height}L${run.join('L')}V${height}z`);
    return svg('g', { style: { color: `var(--chart-${color})` } },
      svg('path', { class: 'chart-area', d: areas.join('') }),
      svg('path', { class: 'chart-line', d: runs.filter((run) => run[1]).map((run) => `M${run.join('L')}`).join('') }),
      svg('path', { class: 'chart-dots', d: runs.filter((run) => !run[1]).map((run) => `M${run[0]}h0`).join('') }));
  });

  return h('section', { class: 'card chart', 'aria-label': title },
    h('div', { class: 'chart-header' }, h('h2', {}, title), h('div', { class: 'legend' }, legend)),
    h('div', { class: 'chart-y', 'aria-hidden': true }, [top, top / 2, 0].map((value) => h('span', {}, format(value)))),
    h('div', { class: 'chart-plot', onpointermove: onPointer, onpointerleave: onPointer },
      svg('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': true },
        svg('path', { class: 'chart-grid', d: [0, height / 2, height].map((y) => `M0,${y}H${width}`).join('') }),
        lines.reverse(),
        pointed && svg('path', { class: 'chart-cursor', d: `M${xOf(pointed.at)},0V${height}` })),
      values.length === 0 && h('span', { class: 'chart-idle hint' }, samples.length > 0 ? idle : 'Collecting data…')),
    h('div', { class: 'chart-x', 'aria-hidden': true },
      h('span', {}, `${formatDuration(seconds)} ago`),
      pointed && h('strong', {}, formatTime(pointed.at)),
      h('span', {}, formatTime(span.to))));
}

/**
 * Splits the samples into unbroken stretches that have the field.
 * @param {Sample[]} samples
 * @param {keyof Sample} field
 */
function runsOf(samples, field) {
  /** @type {Sample[][]} */
  const runs = [];
  for (const sample of samples.filter((one) => one[field] !== undefined)) {
    const run = runs.at(-1);
    if (run && sample.at - run[run.length - 1].at < gapMs) run.push(sample);
    else runs.push([sample]);
  }

  return runs;
}

/**
 * The next round number at or above the value.
 * @param {number} value
 * @param {boolean} isBytes
 */
function axisTop(value, isBytes) {
  const unit = isBytes ? 1024 ** Math.floor(Math.log2(value) / 10) : 1;
  const power = unit * 10 ** Math.floor(Math.log10(value / unit));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}
