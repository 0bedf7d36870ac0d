import { dev } from '../lib/dev.js';

/**
 * @typedef {object} ViewContext What a view's `mount` function receives.
 * @property {HTMLElement} root The empty element to fill.
 * @property {URLSearchParams} params The query of the route, as in `#/keys?prefix=a`.
 * @property {(handler: (params: URLSearchParams) => void) => void} onParams Handles changes of the query. Without a
 *   handler, the view is mounted again.
 * @property {AbortSignal} signal Aborted when the user leaves the view or signs out.
 */

/**
 * @typedef {object} View
 * @property {string} path
 * @property {string} title
 * @property {import('../lib/icons.js').IconName} icon
 * @property {() => Promise<{mount: (context: ViewContext) => void | Promise<void>}>} load
 * @property {(cluster: import('../lib/cluster.js').Cluster) => boolean} [when] Whether the view is available.
 * @property {boolean} [standalone] Whether the view stays live without a connection to a node.
 */

/** @type {View[]} The views in the order of the navigation. The first is the default. */
export const views = [
  { path: 'overview', title: 'Overview', icon: 'gauge', load: () => import('./views/overview/overview.js') },
  { path: 'keys', title: 'Keys', icon: 'key', load: () => import('./views/keys/keys.js') },
  { path: 'changes', title: 'Changes', icon: 'history', load: () => import('./views/changes/changes.js') },
  { path: 'leases', title: 'Leases', icon: 'clock', load: () => import('./views/leases/leases.js') },
  { path: 'locks', title: 'Locks', icon: 'lock', load: () => import('./views/locks/locks.js') },
  { path: 'usage', title: 'Usage', icon: 'activity', load: () => import('./views/usage/usage.js') },
  { path: 'members', title: 'Members', icon: 'server', load: () => import('./views/members/members.js') },
];

if (dev) {
  const load = () => import('./views/raft/raft.js');
  views.push({ path: 'raft', title: 'Raft', icon: 'network', standalone: true, load });
}
