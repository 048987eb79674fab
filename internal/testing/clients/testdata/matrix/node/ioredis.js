// ioredis in the matrix of clients, see matrix_test.go.
const { Cluster, Redis } = require('ioredis');
const { playRounds, soon, deepEqual } = require('./rounds');

const addresses = process.argv.slice(2).map((a) => ({ host: a.split(':')[0], port: Number(a.split(':')[1]) }));
const cluster = new Cluster(addresses, { redisOptions: { commandTimeout: 5000 } });
cluster.on('error', () => {}); // the calls fail, too

/** One round: every type, a pipeline, a transaction, a message. */
async function play(name) {
  deepEqual(await cluster.set(`${name}:string`, 'x', 'EX', 60), 'OK');
  deepEqual(await cluster.get(`${name}:string`), 'x');
  deepEqual(await cluster.hset(`${name}:hash`, { a: 1, b: 2 }), 2);
  deepEqual(await cluster.hgetall(`${name}:hash`), { a: '1', b: '2' });
  deepEqual(await cluster.rpush(`${name}:list`, 'a', 'b'), 2);
  deepEqual(await cluster.lrange(`${name}:list`, 0, -1), ['a', 'b']);
  deepEqual(await cluster.sadd(`${name}:set`, 'a', 'b'), 2);
  deepEqual(await cluster.sismember(`${name}:set`, 'a'), 1);
  deepEqual(await cluster.zadd(`${name}:zset`, 2, 'b', 1, 'a'), 2);
  deepEqual(await cluster.zrange(`${name}:zset`, 0, -1), ['a', 'b']);
  deepEqual(await cluster.xadd(`${name}:stream`, '1-1', 'a', 1), '1-1');
  deepEqual(await cluster.xlen(`${name}:stream`), 1);

  // All keys of a pipeline are on one node.
  const pipe = cluster.pipeline();
  for (let i = 0; i < 20; i++) pipe.set(`{${name}}${i}`, i, 'EX', 60);
  deepEqual(await pipe.exec(), Array(20).fill([null, 'OK']));
  deepEqual(await cluster.multi().incr(`{${name}}a`).incrby(`{${name}}b`, 2).exec(), [[null, 1], [null, 2]]);

  const { host, port } = cluster.nodes('master')[0].options;
  const subscriber = new Redis({ host, port, retryStrategy: null });
  subscriber.on('error', () => {});
  try {
    await soon(subscriber.subscribe(name));
    const heard = new Promise((resolve) => { subscriber.on('message', (_, message) => resolve(message)); });
    await cluster.publish(name, 'hello');
    deepEqual(await soon(heard), 'hello');
  } finally {
    subscriber.disconnect();
  }
}

playRounds('ioredis', play).then(() => process.exit(0));
