import { onSignedOut } from '../lib/api.js';
import { currentCluster, onCluster, resetCluster } from '../lib/cluster.js';
import { dev } from '../lib/dev.js';
import { closeDialogs } from '../lib/dialog.js';
import '../lib/samples.js';
import { connection, onConnection, startStream, stopStream } from '../lib/stream.js';
import { hasUnsaved, resumeUnsaved } from '../lib/unsaved.js';
import { createFrame } from './shell/frame.js';
import { createLogin } from './shell/login.js';
import { startRouter } from './shell/router.js';

let session = new AbortController();

/** Removes everything that the previous user could see. */
function restart() {
  session.abort();
  session = new AbortController();
  closeDialogs();
  resetCluster();
  return session.signal;
}

function showDashboard() {
  const signal = restart();
  const frame = createFrame(signal);
  document.body.replaceChildren(frame.element);

  // The first event shows that no login is needed, so no view sends a request before it.
  let isRouting = false;
  const route = () => {
    if (!isRouting) {
      isRouting = true;
      startRouter(frame, signal);
      resumeUnsaved(currentCluster()?.user ?? null);
    }
  };
  onCluster(route, signal);

  // The Raft view is needed most when no node responds.
  if (dev?.isSupervisor) onConnection(() => connection().state === 'lost' && route(), signal);
  startStream();
}

onSignedOut((reason) => {
  stopStream();
  restart();
  document.title = 'Sign in · Quorate';
  const kept = hasUnsaved() ? ' Your unsaved changes are kept if you sign in as the same user.' : '';
  document.body.replaceChildren(createLogin(reason && reason + kept, showDashboard));
  document.querySelector('input')?.focus();
});

showDashboard();
