import { currentCluster, onCluster } from '../../lib/cluster.js';
import { emptyState, errorNotice } from '../../lib/components.js';
import { closeDialogs } from '../../lib/dialog.js';
import { h } from '../../lib/dom.js';
import { currentRoute } from '../../lib/route.js';
import { views } from '../views.js';

/** @param {import('../views.js').View} view */
export function isAvailable(view) {
  const cluster = currentCluster();
  return !view.when || (cluster !== null && view.when(cluster));
}

/**
 * Shows the view that the URL's fragment names, until the signal is aborted.
 * @param {{outlet: HTMLElement, select: (path: string) => void}} frame
 * @param {AbortSignal} signal
 */
export function startRouter(frame, signal) {
  let mounted = new AbortController();
  /** @type {import('../views.js').View | undefined} */
  let shown;
  /** @type {((params: URLSearchParams) => void) | null} */
  let onParams = null;

  const find = () => views.filter(isAvailable).find((view) => view.path === (currentRoute().path || views[0].path));

  /** @param {boolean} moveFocus */
  async function show(moveFocus) {
    const [view, { params }] = [find(), currentRoute()];
    if (view && view === shown && onParams) {
      onParams(params);
      return;
    }

    mounted.abort();
    closeDialogs();
    [mounted, shown, onParams] = [new AbortController(), view, null];
    const own = mounted.signal;
    const root = h('div', { class: 'view' });
    frame.outlet.replaceChildren(root);
    frame.select(view?.path ?? '');
    document.title = `${view?.title ?? 'Not found'} · Quorate`;
    if (moveFocus) {
      frame.outlet.focus({ preventScroll: true });
      scrollTo(0, 0);
    }

    try {
      const module = await view?.load();

      // Under `quorate dev`, the page also loads while no node responds.
      if (view && !view.standalone) await new Promise((resolve) => onCluster(resolve, own));
      if (!module) {
        root.append(h('h1', { class: 'visually-hidden' }, 'Not found'), emptyState('search', 'Page not found',
          'This dashboard has no page at that address.', h('a', { href: '#/' }, 'Go to the overview')));
      } else if (!own.aborted) {
        await module.mount({ root, params, signal: own, onParams: (handler) => (onParams = handler) });
      }
    } catch (error) {
      root.replaceChildren(errorNotice(error, 'This view could not be loaded; reload the page'));
    }
  }

  addEventListener('hashchange', () => show(true), { signal });
  signal.addEventListener('abort', () => mounted.abort());
  show(false);

  // Views are loaded ahead, because they could not be after the node has died. A failure is shown when one is opened.
  const loaded = new Set();
  onCluster(() => {
    if (find() !== shown) show(false);
    for (const view of views.filter((one) => isAvailable(one) && !loaded.has(one))) {
      loaded.add(view);
      view.load().catch(() => {});
    }
  }, signal);
}
