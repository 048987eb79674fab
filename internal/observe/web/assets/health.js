// The health line, the totals and the notes.

import {byId, h, icon, render} from './dom.js';
import {duration, integer, lagTime, missing} from './format.js';
import {slotCount} from './keyslot.js';

const statuses = {
  ok: {level: 'ok', word: 'Healthy'},
  warning: {level: 'warning', word: 'Warning'},
  degraded: {level: 'warning', word: 'Degraded'},
  down: {level: 'bad', word: 'Down'},
  unknown: {level: 'unknown', word: 'Unknown'},
};

export const statusOf = state => statuses[state.health.status] ?? statuses.unknown;

const total = (label, value, of) => h('div', null, h('dt', null, label), h('dd', null, value, of && h('small', null, ` / ${of}`)));

const restorePoint = archive => archive.restore_point_ms ? `${duration(archive.restore_point_age_ms)} ago` : 'Unknown';

function activeRegion({active, next, list}) {
  const leaving = list.find(region => region.role === 'leaving');
  return next && leaving ? `${leaving.name} → ${next}` : active;
}

// standbyLag is that of the standby region which is furthest behind.
function standbyLag({list}) {
  const lags = list.filter(region => region.role === 'standby' && !region.detached).map(region => region.lag_seconds);
  return lags.length > 0 && total('Standby lag', lags.includes(null) ? 'Unknown' : lagTime(Math.max(...lags)));
}

export function showHealth({state, shards, known}) {
  const {level, word} = statusOf(state);
  render(byId('health'),
    h('span', {class: `emblem ${level}`}, icon(level)),
    h('div', null, h('strong', null, word), h('p', {class: 'muted'}, state.health.text)));

  const sum = (nodes, field, format) => {
    const read = nodes.filter(node => node?.metrics);
    if (read.length === 0) return missing;
    const value = format(read.reduce((n, node) => n + node.metrics[field], 0));
    return read.length < nodes.length ? [h('small', null, 'at least '), value] : value;
  };
  const owners = shards.filter(shard => shard.slots > 0).map(shard => shard.primary);
  const replying = state.nodes.filter(node => node.state === 'ok');
  render(byId('totals'),
    state.nodes.length > 0 && total('Nodes replying', integer(replying.length), integer(state.nodes.length)),
    total('Slots covered', known ? integer(state.health.covered_slots) : missing, integer(slotCount)),
    state.voters.state !== 'off' && total('Voters reachable', integer(state.voters.reachable), integer(state.voters.ids.length)),
    Boolean(state.regions?.active) && total('Active region', activeRegion(state.regions)),
    Boolean(state.regions) && standbyLag(state.regions),
    state.archive && total('Latest restore point', restorePoint(state.archive)),
    total('Keys', sum(owners, 'keys', integer)),
    total('Clients', sum(state.nodes.filter(node => node.state !== 'stale'), 'clients', integer)));

  render(byId('regions'), (state.regions?.text ?? []).map(text => h('li', {key: text}, text)));
  render(byId('autopilot'), state.autopilot.text.map(text => h('li', {key: text}, text)));
  render(byId('archive'), state.archive && h('li', null, state.archive.restore_point_ms ? `The cluster is archived to ${state.archive.url}.` : state.archive.text));
  render(byId('voters'), state.voters.text.map(text => h('li', {key: text}, text)));
  render(byId('notes'), state.notes.map(note => h('li', {key: note}, icon('info'), h('span', null, note))));
}
