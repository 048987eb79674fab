// node-redis in the matrix of clients, see matrix_test.go.
const { createCluster } = require('redis');
const { playRounds, soon, deepEqual } = require('./rounds');

const cluster = createCluster({
  rootNodes: process.argv.slice(2).map((a) => ({ url: `redis://${a}` })),
  // Without a reconnectStrategy a node that was silent for socketTimeout is given up for good.
  defaults: { socket: { socketTimeout: 5000, reconnectStrategy: 100 }, commandOptions: { timeout: 5000 } },
});
cluster.on('error', () => {}); // the calls fail, too

/** One round: every type, a pipeline, a transaction, a message. */
async function play(name) {
  deepEqual(await cluster.set(`${name}:string`, 'x', { EX: 60 }), 'OK');
  deepEqual(await cluster.get(`${name}:string`), 'x');
  deepEqual(await cluster.hSet(`${name}:hash`, { a: 1, b: 2 }), 2);
  deepEqual({ ...await cluster.hGetAll(`${name}:hash`) }, { a: '1', b: '2' });
  deepEqual(await cluster.rPush(`${name}:list`, ['a', 'b']), 2);
  deepEqual(await cluster.lRange(`${name}:list`, 0, -1), ['a', 'b']);
  deepEqual(await cluster.sAdd(`${name}:set`, ['a', 'b']), 2);
  deepEqual(await cluster.sIsMember(`${name}:set`, 'a'), 1);
  deepEqual(await cluster.zAdd(`${name}:zset`, [{ score: 2, value: 'b' }, { score: 1, value: 'a' }]), 2);
  deepEqual(await cluster.zRange(`${name}:zset`, 0, -1), ['a', 'b']);
  deepEqual(await cluster.xAdd(`${name}:stream`, '1-1', { a: '1' }), '1-1');
  deepEqual(await cluster.xLen(`${name}:stream`), 1);

  // What is called without waiting goes out as one pipeline for each node.
  const sets = [];
  for (let i = 0; i < 20; i++) sets.push(cluster.set(`${name}${i}`, i, { EX: 60 }));
  deepEqual(await Promise.all(sets), Array(20).fill('OK'));
  deepEqual(await cluster.multi().incr(`{${name}}a`).incrBy(`{${name}}b`, 2).exec(), [1, 2]);

  let hear;
  const heard = new Promise((resolve) => { hear = resolve; });
  await soon(cluster.subscribe(name, hear));
  try {
    await cluster.publish(name, 'hello');
    deepEqual(await soon(heard), 'hello');
  } finally {
    await soon(cluster.unsubscribe(name, hear));
  }
}

cluster.connect().then(() => playRounds('node-redis', play)).then(() => process.exit(0));
