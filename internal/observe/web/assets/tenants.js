// The tenants' usage and limits.

import {byId, h, render} from './dom.js';
import {bytes, compact, integer, missing} from './format.js';
import {pager} from './pager.js';
import {cells, table} from './table.js';

const pages = pager('tenants-pager', 10, 'tenants', draw);
let cluster;

const limit = (value, text) => value > 0 && h('small', null, text);

function placement(tenant) {
  if (tenant.sharded) return 'All shards';
  const owner = cluster.state.nodes.find(node => node.address === tenant.primary);
  return [owner ? cluster.nameOf(owner.id) : missing, h('small', null, `slot ${tenant.slot}`)];
}

// Only its primary reports the data of a pinned tenant.
const stored = (tenant, text) => tenant.sharded || tenant.primary ? text : missing;

const columns = [
  {title: 'Tenant', class: 'address', cell: t => t.name},
  {title: 'Primary', class: 'address', cell: placement},
  {title: 'Memory', class: 'number', cell: t => [stored(t, bytes(t.memory)), limit(t.maxmemory, `of ${bytes(t.maxmemory)}`)]},
  {title: 'Keys', class: 'number', cell: t => stored(t, compact(t.keys))},
  {title: 'Evicted', class: 'number', cell: t => [compact(t.evicted_keys), h('small', null, t.maxmemory_policy)]},
  {title: 'Clients', class: 'number', cell: t => [integer(t.clients), limit(t.maxclients, `of ${integer(t.maxclients)}`)]},
  {title: 'Commands', class: 'number', cell: t => compact(t.commands)},
  {title: 'Throttled', class: 'number', cell: t => [compact(t.throttled_commands), limit(t.rate_limit, `above ${compact(t.rate_limit)}/s`)]},
];

function draw() {
  const tenants = [...cluster.state.tenants ?? []].sort((a, b) => b.memory - a.memory);
  const rows = pages.select(tenants).map(tenant => h('tr', {key: tenant.name}, cells(columns, tenant)));
  byId('tenants-card').hidden = rows.length === 0;
  render(byId('tenants'), rows.length > 0 && table(columns, h('tbody', null, rows)));
}

export function showTenants(next) {
  cluster = next;
  draw();
}
