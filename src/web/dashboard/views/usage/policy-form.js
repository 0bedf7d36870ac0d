// The dialogs in which an administrator sets and deletes policies.
import { api } from '../../../lib/api.js';
import { field, textInput } from '../../../lib/components.js';
import { openDialog } from '../../../lib/dialog.js';
import { h } from '../../../lib/dom.js';
import { toast } from '../../../lib/toast.js';
import { describe, fromText } from '../keys/bytes.js';

/** @typedef {Record<string, any>} Policy A row of `GET /policies`. */
/** @typedef {{name: string, label: string, example: string, units?: Record<string, number>}} Setting */

const seconds = { d: 86_400, h: 3600, m: 60, s: 1 };
const bytes = { TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6, KiB: 2 ** 10, kB: 1e3, B: 1 };

/** @type {[RegExp, number][]} A capital M is rejected, because it could mean months. */
const timeUnits = [
  [/^(w|weeks?)$/i, 7 * seconds.d], [/^(d|days?)$/i, seconds.d], [/^(h|hrs?|hours?)$/i, seconds.h],
  [/^m$/, seconds.m], [/^min(ute)?s?$/i, seconds.m], [/^(s|secs?|seconds?)$/i, 1]];

/** @type {Record<'Prefix' | 'User', Setting[]>} */
const settings = {
  Prefix: [
    { name: 'keepHistorySeconds', label: 'Keep history', example: '12h or 30 days', units: seconds },
    { name: 'maxBytes', label: 'Max size', example: '500MB or 2GiB', units: bytes },
    { name: 'maxKeys', label: 'Max keys', example: '10000' }],
  User: [
    { name: 'maxRequestsPerSecond', label: 'Max requests per second', example: '500' },
    { name: 'maxWatchers', label: 'Max watchers', example: '100' },
    { name: 'maxLeases', label: 'Max leases', example: '100' }],
};

/** @param {Policy} policy */
export const subjectOf = ({ user, prefixBase64 }) => user ?? (describe(atob(prefixBase64)) || 'all keys');

/**
 * @param {keyof typeof settings} kind
 * @param {Policy} [policy] Omitted for a new one.
 */
export function editPolicy(kind, policy) {
  const name = textInput({ required: true });
  const rows = settings[kind].map((setting) =>
    ({ setting, input: textInput({ value: format(policy?.[setting.name], setting), placeholder: 'Not set' }) }));

  // Only these are sent, so that a concurrent change of another setting is kept.
  const changed = () => rows.filter(({ input }) => input.value !== input.defaultValue);
  return openDialog({
    title: policy ? `Policy for ${subjectOf(policy)}` : `New ${kind.toLowerCase()} policy`,
    confirm: 'Save',
    content: [
      !policy && field(kind, name, kind === 'Prefix' && 'End a folder with a slash: app also covers app-billing/.'),
      rows.map(({ setting, input }) => field(setting.label, input, `For example, ${setting.example}.`))],
    isDirty: () => name.value !== '' || changed().length > 0,
    async onConfirm() {
      const values = changed().map(({ setting, input }) => [setting.name, parse(input.value, setting)]);
      if (values.length === 0) throw new Error('Change at least one setting.');
      const subject = kind === 'User'
        ? { user: policy?.user ?? name.value }
        : { prefixBase64: policy?.prefixBase64 ?? btoa(fromText(name.value)) };
      await api('policies', { json: { ...subject, ...Object.fromEntries(values) } });
      toast('The policy was saved.');
    },
  });
}

/** @param {Policy} policy */
export const deletePolicy = (policy) => openDialog({
  title: `Delete the policy for ${subjectOf(policy)}`,
  confirm: 'Delete',
  danger: true,
  content: h('p', {}, 'Its limits will no longer apply.',
    policy.keepHistorySeconds > 0 && ' The history that only this policy keeps will be lost.'),
  async onConfirm() {
    await api('policies', { method: 'DELETE', query: { user: policy.user, prefixBase64: policy.prefixBase64 } });
    toast('The policy was deleted.');
  },
});

/** @param {number | undefined} value @param {Setting} setting */
function format(value, { units = {} }) {
  if (!value) return '';
  const [unit, size] = Object.entries(units).find((entry) => value % entry[1] === 0) ?? ['', 1];
  return `${value / size}${unit}`;
}

/** @param {string} text @param {Setting} setting */
function parse(text, { label, example, units = { '': 1 } }) {
  if (/^\s*0?\s*$/.test(text)) return 0;
  const [, number, unit = ''] = /^\s*([\d.]+)\s*([a-z]*)\s*$/i.exec(text.replace(/,(?=\d{3})/g, '')) ?? [];
  const value = Math.ceil(Number(number) * sizeOf(unit, units));
  if (!Number.isSafeInteger(value)) throw new Error(`${label} must be a value such as ${example}, or empty.`);
  return value;
}

/** @param {string} unit As it was typed. @param {Record<string, number>} units */
function sizeOf(unit, units) {
  if (units === seconds) return timeUnits.find(([pattern]) => pattern.test(unit))?.[1] ?? NaN;
  const name = units === bytes ? unit.toLowerCase().replace(/(b|bytes?)?$/, 'b') : unit;
  return Object.entries(units).find(([known]) => known.toLowerCase() === name)?.[1] ?? NaN;
}
