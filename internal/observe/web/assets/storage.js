// Wraps Web Storage, which throws if the browser blocks site data. The value then lasts until the page is reloaded.

// stored returns an item of 'localStorage' or 'sessionStorage'. Setting null removes it.
export function stored(area, name) {
  let value = null;
  try {
    value = window[area].getItem(name);
  } catch {}
  return {
    get: () => value,
    set(next) {
      value = next;
      try {
        if (next === null) window[area].removeItem(name);
        else window[area].setItem(name, next);
      } catch {}
    },
  };
}
