// The login form.

import {logIn} from './api.js';
import {byId, icon, h, render} from './dom.js';
import {sentence} from './format.js';

const form = byId('login');
const password = byId('login-password');
let onSession = null;
let busy = false;

const showError = text => render(byId('login-error'), text && [icon('bad'), h('span', null, text)]);

form.addEventListener('submit', async event => {
  event.preventDefault();
  if (busy) return;
  busy = true;
  showError('');
  try {
    onSession(await logIn(byId('login-user').value, password.value));
  } catch (error) {
    showError(sentence(error.message));
    password.focus();
  } finally {
    password.value = '';
    busy = false;
  }
});

// showLogin opens the form, and calls done with the new session.
export function showLogin(message, done) {
  onSession = done;
  form.hidden = false;
  showError(message);
  byId('login-user').focus();
}

export function hideLogin() {
  form.hidden = true;
  byId('login-cancel').hidden = true;
  password.value = '';
}

// offerAnonymous adds a button that continues with a session that needs no login.
export function offerAnonymous(session) {
  byId('login-cancel').hidden = false;
  byId('login-cancel').onclick = () => onSession(session);
}
