// The running slot migrations and their progress.

import {countSlots} from './cluster.js';
import {byId, h, render} from './dom.js';
import {count, slotRanges} from './format.js';
import {pager} from './pager.js';

const pages = pager('migrations-pager', 4, 'migrations', draw);
let cluster;

// The last states of an atomic migration are named after a failover, although no node has failed.
const stateText = state => state.startsWith('failover-') ? 'transferring ownership' : state;

function entry({source, target, slots, atomic, state, message, progress}) {
  const details = [`${count(countSlots(slots), 'slot')}: ${slotRanges(slots)}`, atomic ? 'atomic' : 'key by key', stateText(state), message];
  return h('li', {key: `${source} ${target}`},
    h('div', null,
      h('p', null, `${cluster.nameOf(source)} → ${cluster.nameOf(target)}`),
      h('small', null, details.filter(Boolean).join(' · '))),
    progress === null
      ? h('span', {class: 'muted'}, 'Progress unknown')
      : h('span', {class: 'progress'}, h('progress', {value: progress, 'aria-label': 'Keys sent'}), `${Math.floor(progress * 100)}%`));
}

function draw() {
  const {migrations} = cluster.state;
  byId('migrations-part').hidden = migrations.length === 0;
  render(byId('migrations'), pages.select(migrations).map(entry));
}

export function showMigrations(next) {
  cluster = next;
  draw();
}
