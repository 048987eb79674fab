// The table of shards and their nodes.

import {condition, isLagging, isStandby} from './cluster.js';
import {badge, byId, h, render} from './dom.js';
import {bytes, count, duration, integer, lagTime, missing, percent, slotRanges} from './format.js';
import {pager} from './pager.js';
import {cells, table} from './table.js';

const pages = pager('shards-pager', 12, 'shards', draw);
const filter = byId('filter');
let cluster;
let keySlot = null; // of the key in the key box

const keyOwner = () => keySlot === null ? undefined : cluster.shardOf(keySlot);
const small = text => text && h('small', null, text);

function nameCell(node, shard) {
  const isPrimary = node === shard.primary;
  return h('div', {class: 'node'},
    h('span', {class: isPrimary ? `swatch shard-${shard.color ?? 'none'}` : 'branch'}),
    h('div', null,
      h('span', {class: 'name'}, node.uniqueName || node.address || 'No address'),
      node.id === cluster.state.self && h('span', {class: 'tag'}, 'this node'),
      node.votes && cluster.state.voters.state !== 'off' && h('span', {class: 'tag', key: 'voter'}, 'voter'),
      isPrimary && shard === keyOwner() && h('span', {class: 'tag accent', key: 'owner'}, 'owns the key'),
      h('small', null,
        node.name && `${node.uniqueName ? node.address || 'No address' : node.name} · `,
        h('span', {title: node.metrics ? `${node.id}, version ${node.metrics.version}` : node.id}, node.id.slice(0, 8)),
        node.hostname && ` · ${node.hostname}`)));
}

function stateCell(node) {
  const {level, text} = condition(node);
  let detail = node.state === 'ok' && node.metrics && `up ${duration(node.metrics.uptime_seconds * 1000)}`;
  if (node.state === 'stale') detail = node.last_reply ? `replied ${duration(cluster.state.time - node.last_reply)} ago` : 'never replied';
  return [badge(level, text), small(detail)];
}

function primaryReplication({durability, state}, shard) {
  const standbys = shard.nodes.filter(isStandby).length;
  const replicas = shard.nodes.length - 1 - standbys;
  const others = standbys > 0 && small(count(standbys, 'standby'));
  if (!durability || state !== 'ok') return [replicas ? count(replicas, 'replica') : 'No replicas', others];
  return [
    durability.waiting_for ? badge('warning', 'Waiting') : `${durability.in_sync_replicas} of ${replicas} in sync`,
    small(durability.waiting_for ? `for ${durability.waiting_for}` : `commit lag ${bytes(durability.commit_lag_bytes)}`),
    durability.mode !== 'sync' && small(`synchronous replication is ${durability.mode}`),
    others,
  ];
}

function replicaReplication({replication, durability, state}) {
  if (!replication || state !== 'ok') return missing;
  const lag = replication.lag_bytes === null ? 'lag unknown' : `lag ${bytes(replication.lag_bytes)}`;
  if (!replication.link_up) return [badge('warning', 'Link down'), small(durability && (durability.in_sync ? 'in sync' : 'not in sync'))];
  if (!durability) return ['Link up', small(lag)];
  return [durability.in_sync ? badge('ok', 'In sync') : badge('warning', 'Not in sync'), small(lag)];
}

// A standby is never in the in-sync set, and its lag is a time.
function standbyReplication(node) {
  const {replication, state} = node;
  if (!replication || state !== 'ok') return missing;
  const lag = small(replication.lag_seconds === undefined ? 'lag unknown' : `lag ${lagTime(replication.lag_seconds)}`);
  if (!replication.link_up) return [badge('warning', 'Link down'), lag];
  return [isLagging(node) ? badge('warning', 'Lagging') : 'Link up', lag];
}

const roles = {
  primary: {name: 'Primary', replication: primaryReplication},
  replica: {name: 'Replica', replication: replicaReplication},
  standby: {name: 'Standby', replication: standbyReplication},
  witness: {name: 'Witness', replication: () => missing},
  spare: {name: 'Spare', replication: () => missing},
};

const roleOf = node => roles[node.spare ? 'spare' : isStandby(node) ? 'standby' : node.role];

const memoryCell = ({used_memory, maxmemory, compression_saved_bytes: saved}) => [
  bytes(used_memory),
  maxmemory > 0 && small(`${percent(used_memory / maxmemory)} of ${bytes(maxmemory)}`),
  saved > 0 && small(`compression saves ${bytes(saved)}`),
];

const metric = (title, cell) => ({title, class: 'number metric', cell: node => node.metrics ? cell(node.metrics) : missing});

const allColumns = [
  {title: 'Node', class: 'wide', cell: nameCell},
  {title: 'Role', class: 'role', cell: node => roleOf(node).name},
  {title: 'Region', class: 'zone', cell: node => node.region || missing},
  {title: 'Zone', class: 'zone', cell: node => node.availability_zone || missing},
  {title: 'State', class: 'state', cell: stateCell},
  {title: 'Replication', class: 'link', cell: (node, shard) => roleOf(node).replication(node, shard)},
  {title: 'Slots', class: 'number slots', cell: (node, shard) => node.role === 'primary' && [integer(shard.slots), small(slotRanges(node.slots, 1))]},
  metric('Keys', metrics => integer(metrics.keys)),
  metric('Memory', memoryCell),
  metric('Commands/s', ({commands_per_second, proxy}) => [integer(commands_per_second), proxy && small(`proxy ${integer(proxy.commands_per_second)}`)]),
  metric('Clients', ({clients, proxy}) => [integer(clients), proxy && small(`proxy ${integer(proxy.clients)}`)]),
];

const columns = () => allColumns.filter(column => column.title !== 'Region' || cluster.state.regions);

const shardRows = shard => h('tbody', {key: shard.id, class: `severity-${shard.severity}${shard === keyOwner() ? ' selected' : ''}`},
  shard.nodes.map(node => [
    h('tr', {key: node.id, 'data-id': node.id, 'data-role': node.role, 'data-state': node.state}, cells(columns(), node, shard)),
    node.error && h('tr', {key: `${node.id} error`, class: 'error'}, h('td', {colspan: columns().length, class: 'wide'}, small(node.error))),
  ]));

function matches(node, words) {
  const text = [node.name, node.address, node.hostname, node.id, node.region, node.availability_zone, condition(node).text].join(' ').toLowerCase();
  return words.every(word => text.includes(word));
}

function draw() {
  const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
  const shards = cluster.shards.filter(shard => words.length === 0 || shard.nodes.some(node => matches(node, words)));
  const witnesses = shards.filter(shard => shard.primary?.role === 'witness').length;
  const spares = shards.filter(shard => shard.primary?.spare).length;
  const empty = shards.filter(shard => shard.slots === 0).length - witnesses - spares; // such as a failed primary that was replaced
  const troubled = shards.filter(shard => shard.severity > 0).length;

  // Shards that fit on one page keep their order, so that rows do not move while the viewer reads them.
  const reorder = shards.length > pages.size;
  const owner = keyOwner();
  if (reorder) shards.sort((a, b) => (b === owner) - (a === owner) || b.severity - a.severity);

  render(byId('shards-count'), [
    words.length ? `${integer(shards.length)} of ${count(cluster.shards.length, 'shard')}` : count(shards.length - empty - witnesses - spares, 'shard'),
    !words.length && witnesses && count(witnesses, 'witness', 'witnesses'),
    !words.length && spares && count(spares, 'spare'),
    !words.length && empty && `${count(empty, 'primary', 'primaries')} without slots`,
    troubled && `${count(troubled, 'needs', 'need')} attention${reorder ? ' (listed first)' : ''}`,
  ].filter(Boolean).join(', '));
  const shown = pages.select(shards);
  render(byId('shards'), shown.length
    ? table(columns(), shown.map(shardRows))
    : h('p', {class: 'empty'}, words.length ? 'No node matches the filter.' : 'No nodes to show.'));
}

export function showShards(next) {
  cluster = next;
  draw();
}

// markOwner highlights the shard that owns a slot, or none for null.
export function markOwner(slot) {
  keySlot = slot;
  draw();
}

filter.addEventListener('input', () => {
  pages.rewind();
  draw();
});
