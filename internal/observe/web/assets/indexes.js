// The search indexes, which are read only while the cluster has some.

import {readIndexes} from './api.js';
import {badge, byId, h, render} from './dom.js';
import {bytes, count, integer, missing, percent, sentence, timestamp} from './format.js';
import {pager} from './pager.js';
import {watchReport} from './report.js';
import {cells, table} from './table.js';

const pages = pager('indexes-pager', 10, 'indexes', draw);
let watched = ''; // for whom the indexes are being read: 'admin', 'user' or nobody
let report = {};
let stop = null;

function stateCell({error, paused, building, progress}) {
  if (error) return [badge('unknown', 'Unknown'), h('small', null, error)];
  if (paused) return [badge('warning', 'Paused'), h('small', null, `at ${percent(progress)}, waiting for memory`)];
  return building ? [badge('info', 'Building'), h('small', null, percent(progress))] : badge('ok', 'Ready');
}

const measured = (title, cell) => ({title, class: 'number', cell: index => index.error ? missing : cell(index)});

const columns = [
  {title: 'Index', class: 'wide', cell: index => [index.name, index.prefixes && h('small', null, h('code', null, index.prefixes.join(' ')))]},
  {title: 'Database', class: 'address', cell: ({tenant, db}) => tenant ? [tenant, h('small', null, `database ${db}`)] : String(db)},
  {title: 'Type', class: 'role', cell: index => index.error ? missing : [index.key_type, h('small', null, count(index.fields, 'field'))]},
  {title: 'State', class: 'state', cell: stateCell},
  measured('Documents', index => integer(index.documents)),
  measured('Memory', index => bytes(index.memory)),
  measured('Indexing failures', index => index.failures > 0 ? badge('warning', integer(index.failures)) : '0'),
];

function status() {
  if (report.error) return `The indexes could not be read. ${sentence(report.error)}`;
  return report.result ? `Read at ${timestamp(report.time)}.` : 'Reading the indexes…';
}

function draw() {
  const indexes = [...report.result?.indexes ?? []].sort((a, b) => b.memory - a.memory);
  const rows = pages.select(indexes).map(index => h('tr', {key: `${index.tenant} ${index.db} ${index.name}`}, cells(columns, index)));
  byId('indexes-card').hidden = !watched;
  render(byId('indexes-status'), watched && status());
  render(byId('indexes-notes'), (report.result?.notes ?? []).map(note => h('li', {key: note}, note)));
  render(byId('indexes'), rows.length > 0 && table(columns, h('tbody', null, rows)));
}

export function showIndexes({state}) {
  const viewer = state.admin ? 'admin' : 'user';
  const wanted = state.indexes > 0 ? viewer : '';
  if (wanted === watched) return;
  watched = wanted;
  report = {};
  stop?.();
  if (watched) {
    stop = watchReport(readIndexes, next => {
      report = next;
      draw();
    });
  }
  draw();
}
