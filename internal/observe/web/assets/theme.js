// Selects the light or the dark theme: the system's, unless the viewer has chosen the other one.

import {stored} from './storage.js';

const root = document.documentElement;
const choice = stored('localStorage', 'clusternode.theme');
const prefersDark = matchMedia('(prefers-color-scheme: dark)');
const listeners = [];

const systemTheme = () => prefersDark.matches ? 'dark' : 'light';
const otherTheme = () => root.dataset.theme === 'dark' ? 'light' : 'dark';

function apply() {
  root.dataset.theme = choice.get() ?? systemTheme();
  const button = document.getElementById('theme');
  button.title = button.ariaLabel = `Switch to the ${otherTheme()} theme`;
  listeners.forEach(listener => listener());
}

export const onThemeChange = listener => listeners.push(listener);

// themeValue returns a variable of theme.css, for drawing on a canvas.
export const themeValue = name => getComputedStyle(root).getPropertyValue(`--${name}`).trim();

document.getElementById('theme').addEventListener('click', () => {
  choice.set(otherTheme() === systemTheme() ? null : otherTheme());
  apply();
});
prefersDark.addEventListener('change', apply);
apply();
