// Tables whose rows become labeled blocks on a narrow screen.

import {h} from './dom.js';

// A column is {title, class, cell}, and cell returns the content for an item.
export const table = (columns, bodies) => h('table', null,
  h('thead', null, h('tr', null, columns.map(column => h('th', {scope: 'col', class: column.class}, column.title)))),
  bodies);

export const cells = (columns, ...item) =>
  columns.map(column => h('td', {class: column.class, 'data-label': column.title}, column.cell(...item)));
