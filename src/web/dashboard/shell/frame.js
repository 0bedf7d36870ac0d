import { signOut } from '../../lib/api.js';
import { currentCluster, onCluster, toneOf } from '../../lib/cluster.js';
import { badge, button, notice } from '../../lib/components.js';
import { dev } from '../../lib/dev.js';
import { confirmDiscard } from '../../lib/dialog.js';
import { h, patch } from '../../lib/dom.js';
import { formatTime } from '../../lib/format.js';
import { icon } from '../../lib/icons.js';
import { connection, onConnection } from '../../lib/stream.js';
import { themeButton } from '../../lib/theme.js';
import { discardUnsaved, hasUnsaved } from '../../lib/unsaved.js';
import { views } from '../views.js';
import { isAvailable } from './router.js';

/**
 * Creates what surrounds every view: the navigation, the top bar and the connection warning.
 * @param {AbortSignal} signal
 */
export function createFrame(signal) {
  const nav = h('nav', { class: 'nav', 'aria-label': 'Views' });
  const about = h('div', { class: 'sidebar-about' });
  const bar = h('div', { class: 'topbar' });
  const warning = h('div', { class: 'connection-warning', role: 'alert' });
  const outlet = h('div', { class: 'outlet', tabindex: -1 }, h('p', { class: 'connecting' }, 'Connecting…'));
  const element = h('div', { class: 'frame' },
    h('header', { class: 'sidebar' },
      h('button', { class: 'skip-link', onclick: () => outlet.focus() }, 'Skip to content'),
      h('a', { class: 'brand', href: '#/' }, h('img', { src: 'logo.svg', alt: '', width: 28, height: 28 }), 'Quorate'),
      nav, about),
    h('main', { class: 'main' }, bar, warning, outlet));
  let selected = '';

  function render() {
    const cluster = currentCluster();
    const isLost = connection().state === 'lost';
    const isStale = isLost && !views.some((view) => view.path === selected && view.standalone);
    element.classList.toggle('is-offline', isStale);
    patch(nav, views.filter(isAvailable).map((view) => h('a',
      { href: `#/${view.path}`, 'aria-current': view.path === selected && 'page', 'data-key': view.path },
      icon(view.icon), view.title)));
    patch(about, cluster && [
      h('div', {}, `Version ${cluster.self.version.split('+')[0]}`),
      h('div', { title: cluster.self.clusterId }, `Cluster ${cluster.self.clusterId.slice(0, 8)}`)]);
    patch(bar, topBar(cluster, isLost));
    patch(warning, isStale && lostNotice(cluster));
  }

  onCluster(render, signal);
  onConnection(render, signal);
  render();
  return {
    element,
    outlet,
    /** @param {string} path */
    select(path) {
      selected = path;
      render();
    },
  };
}

/**
 * @param {import('../../lib/cluster.js').Cluster | null} cluster
 * @param {boolean} isLost
 */
function topBar(cluster, isLost) {
  const health = cluster?.health;
  return [
    h('div', { class: 'topbar-node' },
      isLost ? badge('Disconnected', 'danger', { dot: true })
        : health && h('a', { href: '#/', class: 'topbar-health' }, badge(health.label, toneOf(health), { dot: true })),
      cluster && h('span', { class: 'truncate muted' },
        h('span', { class: 'wide-only' }, isLost ? 'Was connected to ' : 'Connected to '),
        h('strong', {}, cluster.self.me.id))),
    h('div', { class: 'topbar-actions' },
      themeButton(),
      cluster?.user && [
        h('span', { class: 'topbar-user' }, icon('user'), h('span', { class: 'truncate' }, cluster.user)),
        button('Sign out', { icon: 'logout', iconOnly: true, kind: 'ghost', onclick: onSignOut })]),
  ];
}

async function onSignOut() {
  if (hasUnsaved() && !await confirmDiscard()) return;
  discardUnsaved();
  signOut();
}

/** @param {import('../../lib/cluster.js').Cluster | null} cluster */
function lostNotice(cluster) {
  const others = (cluster?.members ?? []).filter((member) => !member.isSelf && member.dashboardUrl);
  return notice('danger', `Lost the connection to ${cluster?.self.me.id ?? location.host}`,
    h('p', {}, connection().error ?? 'The node has stopped or cannot be reached.', ' Retrying. ',
      cluster && `The data below is from ${formatTime(cluster.receivedAt)}.`),
    others.length > 0 && !dev?.isSupervisor && h('p', { class: 'row' }, 'Open the dashboard on another member:',
      others.map((member) => h('a', { class: 'button button-small', href: member.dashboardUrl + location.hash },
        h('span', { class: 'truncate' }, member.label), icon('external')))));
}
