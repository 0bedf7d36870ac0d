// A line diff, by the longest common subsequence.

/** @typedef {{ kind: 'same' | 'removed' | 'added' | 'skipped', text: string }} DiffLine */

// Larger changes are shown as one block that replaces another.
const CELLS_MAX = 4_000_000;
const CONTEXT = 3;

/**
 * The changed lines, with a few unchanged ones around them.
 * @param {string[]} before
 * @param {string[]} after
 * @returns {DiffLine[]}
 */
export function diffLines(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  return fold([
    ...mark('same', before.slice(0, head)),
    ...align(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...mark('same', before.slice(before.length - tail)),
  ]);
}

/** @param {DiffLine['kind']} kind @param {string[]} lines @returns {DiffLine[]} */
const mark = (kind, lines) => lines.map((text) => ({ kind, text }));

/** @param {string[]} before @param {string[]} after @returns {DiffLine[]} */
function align(before, after) {
  if (before.length * after.length > CELLS_MAX) return [...mark('removed', before), ...mark('added', after)];

  // common[i * width + j] is the length of the longest common subsequence of before[i..] and after[j..].
  const width = after.length + 1;
  const common = new Uint16Array((before.length + 1) * width);
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1, at = i * width + j; j >= 0; j--, at--) {
      common[at] = before[i] === after[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }

  /** @type {DiffLine[]} */
  const lines = [];
  for (let i = 0, j = 0; i < before.length || j < after.length;) {
    if (before[i] === after[j]) {
      lines.push({ kind: 'same', text: before[i++] });
      j++;
    } else if (i < before.length && common[(i + 1) * width + j] === common[i * width + j]) {
      lines.push({ kind: 'removed', text: before[i++] });
    } else {
      lines.push({ kind: 'added', text: after[j++] });
    }
  }
  return lines;
}

/** @param {DiffLine[]} lines */
function fold(lines) {
  /** @type {DiffLine[]} */
  const shown = [];
  let skipped = 0;
  lines.forEach((line, at) => {
    if (lines.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some((near) => near.kind !== 'same')) {
      shown.push(line);
      skipped = 0;
    } else {
      if (skipped++ > 0) shown.pop();
      shown.push({ kind: 'skipped', text: `${skipped} unchanged ${skipped === 1 ? 'line' : 'lines'}` });
    }
  });
  return shown;
}
