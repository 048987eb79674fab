// Splits a long list into pages, which bounds the work of an update.

import {byId, h, render} from './dom.js';
import {integer} from './format.js';

// pager draws its controls in the element with the given ID, and calls redraw when the viewer turns the page.
export function pager(id, size, noun, redraw) {
  let page = 0;

  // A button that becomes disabled would lose the focus, so it is only marked as such.
  const button = (label, to, enabled) => h('button', {
    type: 'button', 'aria-label': `${label} ${noun}`, 'aria-disabled': String(!enabled),
    onclick() {
      if (!enabled) return;
      page = to;
      redraw();
    },
  }, label);

  return {
    size,
    rewind() {
      page = 0;
    },
    // select returns the items of the current page.
    select(items) {
      const pages = Math.ceil(items.length / size);
      page = Math.max(0, Math.min(page, pages - 1));
      const first = page * size;
      const shown = items.slice(first, first + size);
      render(byId(id), pages > 1 && [
        h('span', {class: 'muted'}, `${integer(first + 1)}–${integer(first + shown.length)} of ${integer(items.length)} ${noun}`),
        button('Previous', page - 1, page > 0),
        button('Next', page + 1, page < pages - 1),
      ]);
      return shown;
    },
  };
}
