// valkey-glide in the matrix of clients, see matrix_test.go.
const { ClusterBatch, GlideClusterClient } = require('@valkey/valkey-glide');
const { playRounds, deepEqual } = require('./rounds');

const addresses = process.argv.slice(2).map((a) => ({ host: a.split(':')[0], port: Number(a.split(':')[1]) }));

/** One round: several types, keys of many slots, a pipeline and a transaction. */
async function play(cluster, name) {
  deepEqual(await cluster.set(`${name}:string`, 'x'), 'OK');
  deepEqual(await cluster.hset(`${name}:hash`, { a: '1', b: '2' }), 2);
  deepEqual(await cluster.rpush(`${name}:list`, ['a', 'b']), 2);
  deepEqual(await cluster.zadd(`${name}:zset`, { b: 2, a: 1 }), 2);
  deepEqual(await cluster.mget([`${name}:string`, `${name}:none`]), ['x', null]);

  const pipe = new ClusterBatch(false);
  for (let i = 0; i < 20; i++) pipe.set(`${name}:${i}`, String(i));
  deepEqual(await cluster.exec(pipe, true), Array(20).fill('OK'));
  deepEqual(await cluster.exec(new ClusterBatch(true).incr(`{${name}}a`).incrBy(`{${name}}b`, 2), true), [1, 2]);
}

GlideClusterClient.createClient({ addresses, requestTimeout: 5000, advancedConfiguration: { connectionTimeout: 5000 } })
  .then((cluster) => playRounds('valkey-glide', (name) => play(cluster, name)))
  .then(() => process.exit(0));
