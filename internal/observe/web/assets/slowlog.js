// The slow logs of all nodes.

import {byId, h, render} from './dom.js';
import {microseconds, timestamp} from './format.js';
import {pager} from './pager.js';
import {cells, table} from './table.js';

const pages = pager('slowlog-pager', 10, 'entries', draw);
let cluster;

// Quotes show where an argument ends. The server has escaped unprintable bytes.
const quote = argument => /^[^\s"]+$/.test(argument) ? argument : `"${argument.replaceAll('"', '\\"')}"`;

const columns = [
  {title: 'Time', class: 'time', cell: entry => timestamp(entry.time)},
  {title: 'Duration', class: 'number duration', cell: entry => microseconds(entry.duration_us)},
  {title: 'Command', class: 'wide', cell: entry => h('code', null, entry.arguments.map(quote).join(' '))},
  {title: 'Node', class: 'address', cell: entry => cluster.nameOf(entry.node)},
  {title: 'Client', class: 'address', cell: entry => [entry.client, entry.client_name && h('small', null, entry.client_name)]},
];

function draw() {
  const rows = pages.select(cluster.state.slow_log).map(entry => h('tr', {key: `${entry.node} ${entry.id}`}, cells(columns, entry)));
  render(byId('slowlog-cut'), cluster.state.slow_log_cut && [
    'Only the newest entries are shown, so slower ones may be missing. ',
    h('code', null, 'clusternode cluster slowlog'), ' reads the whole logs.',
  ]);
  render(byId('slowlog'), rows.length
    ? table(columns, h('tbody', null, rows))
    : h('p', {class: 'empty'}, 'No slow commands to show. Nodes log those that take longer than ', h('code', null, 'slowlog-log-slower-than'), '.'));
}

export function showSlowLog(next) {
  cluster = next;
  draw();
}
