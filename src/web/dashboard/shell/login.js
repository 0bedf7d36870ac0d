import { signIn } from '../../lib/api.js';
import { button, errorNotice, field, notice } from '../../lib/components.js';
import { h } from '../../lib/dom.js';
import { themeButton } from '../../lib/theme.js';

/**
 * @param {string | null} reason Why the previous session has ended, if the user did not end it.
 * @param {() => void} onSignedIn
 */
export function createLogin(reason, onSignedIn) {
  const name = h('input', { autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false', required: true });
  const password = h('input', { type: 'password', autocomplete: 'current-password' });
  const message = h('div', { role: 'alert' }, reason && notice('info', reason));
  const submit = button('Sign in', { kind: 'primary', type: 'submit' });

  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    submit.disabled = true;
    try {
      await signIn(name.value, password.value);
      onSignedIn();
    } catch (error) {
      message.replaceChildren(errorNotice(error));
      password.select();
    } finally {
      submit.disabled = false;
    }
  }

  return h('main', { class: 'login' },
    h('div', { class: 'login-theme' }, themeButton()),
    h('form', { class: 'card login-form', onsubmit },
      h('div', { class: 'login-title' },
        h('img', { src: 'logo.svg', alt: '', width: 44, height: 44 }),
        h('h1', {}, 'Sign in to Quorate'),
        h('p', { class: 'muted' }, `Authentication is enabled on ${location.host}.`)),
      message,
      field('User name', name),
      field('Password', password),
      submit,
      !isSecureContext && notice('warn', 'This connection is not encrypted',
        'Anyone on the network can read the password. Serve clients over HTTPS.')));
}
