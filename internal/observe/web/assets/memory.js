// Memory by key prefix, and the largest keys. The nodes sample their keys only when the viewer asks for it.

import {readMemory, sampleMemory} from './api.js';
import {byId, h, render} from './dom.js';
import {bytes, compact, count, missing, percent, sentence, timestamp} from './format.js';
import {pager} from './pager.js';
import {watchReport} from './report.js';
import {cells, table} from './table.js';

const pages = pager('memory-pager', 10, 'prefixes', draw);
let admin = false;
let report = {};
let stop = null;

const share = (part, whole) => whole > 0 ? Math.min(part / whole, 1) : 0;

function prefixCell({name, label}) {
  if (label) return label;
  return [h('code', null, name), name === '*' && h('small', null, 'keys without a common prefix')];
}

function databaseCell({tenant, db}) {
  if (db === undefined) return missing;
  return tenant && tenant !== 'default' ? [tenant, h('small', null, `database ${db}`)] : String(db);
}

function shareCell(group, total) {
  const value = share(group.bytes, total.bytes);
  return h('div', {class: 'progress'}, h('progress', {value, 'aria-label': 'Share of all keys’ memory'}), percent(value));
}

const columns = [
  {title: 'Prefix', class: 'wide', cell: prefixCell},
  {title: 'Database', class: 'address', cell: databaseCell},
  {title: 'Keys', class: 'number', cell: group => compact(group.keys)},
  {title: 'Memory', class: 'number', cell: group => bytes(group.bytes)},
  {title: 'Without TTL', class: 'number', cell: group => percent(share(group.bytes_without_ttl, group.bytes))},
  {title: 'Share', class: 'share', cell: shareCell},
];

const keyColumns = [
  {title: 'Largest keys', class: 'wide', cell: key => h('code', null, key.name)},
  {title: 'Database', class: 'address', cell: databaseCell},
  {title: 'Type', class: 'address', cell: key => key.type},
  {title: 'Memory', class: 'number', cell: key => bytes(key.bytes)},
];

function summary({result, time}) {
  const method = result.exact ? 'All keys were measured' : `Estimated from a sample of ${count(result.sampled_keys, 'key')}`;
  return `${method} at ${timestamp(time)}. Keys use ${bytes(result.total.bytes)} of the primaries’ ${bytes(result.used_memory)}.`;
}

function status() {
  if (!admin) return 'Key prefixes need a user with @admin.';
  if (report.running) return 'Sampling the keys…';
  if (report.error) return `The keys could not be sampled. ${sentence(report.error)}`;
  return report.result ? summary(report) : 'A sample visits the keys of all primaries, which can take seconds.';
}

function draw() {
  const {result} = report;
  const groups = [...result?.prefixes ?? []];
  if (result?.other_prefixes.keys > 0) groups.push({...result.other_prefixes, label: 'All other prefixes'});
  const rows = pages.select(groups).map(group => h('tr', {key: `${group.tenant} ${group.db} ${group.name}`}, cells(columns, group, result.total)));
  byId('memory-sample').hidden = !admin;
  byId('memory-sample').setAttribute('aria-disabled', String(Boolean(report.running)));
  render(byId('memory-sample'), result ? 'Sample again' : 'Sample now');
  render(byId('memory-status'), status());
  render(byId('memory-notes'), (result?.notes ?? []).map(note => h('li', {key: note}, note)));
  render(byId('memory'), rows.length > 0 && table(columns, h('tbody', null, rows)));
  const keys = (result?.largest_keys ?? [])
    .map(key => h('tr', {key: `${key.tenant} ${key.db} ${key.name}`}, cells(keyColumns, key)));
  render(byId('memory-keys'), keys.length > 0 && table(keyColumns, h('tbody', null, keys)));
}

// follow shows the reply to first, and then the progress of a running sample.
function follow(first) {
  stop?.();
  let read = first;
  stop = watchReport(() => {
    const reply = read();
    read = readMemory;
    return reply;
  }, next => {
    report = next;
    if (!report.running) stop();
    draw();
  });
}

export function showMemory({state}) {
  if (Boolean(state.admin) !== admin) {
    admin = !admin;
    report = {};
    if (admin) follow(readMemory);
    else stop();
  }
  draw();
}

byId('memory-sample').addEventListener('click', () => {
  if (report.running) return;
  report = {...report, running: true};
  pages.rewind();
  follow(sampleMemory);
  draw();
});
