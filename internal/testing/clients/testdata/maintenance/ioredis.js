// ioredis during maintenance.
const { Cluster } = require('ioredis');
const { url, prefixes, report, notice, run } = require('./workloads');

function connect(options) {
  const redisOptions = url.password ? { password: url.password, tls: {} } : {};
  const cluster = new Cluster([{ host: url.hostname, port: Number(url.port) }], { redisOptions, ...options });
  return cluster.on('error', (err) => console.error(err));
}

const plain = connect();
plain.on('message', (channel, n) => report('subscriber', channel.replace(/plain$/, ''), n));
// ioredis replaces a subscriber's closed connection without an event (ClusterSubscriber.onSubscriberEnd).
let connection;
setInterval(() => {
  if (connection !== plain.subscriber.getInstance()) notice('subscriber', 'new connection');
  connection = plain.subscriber.getInstance();
}, 100);
plain.subscribe(prefixes.map((prefix) => `${prefix}plain`));

// ioredis has sharded pub/sub only with this option.
const sharded = connect({ shardedSubscribers: true });
sharded.on('smessage', (channel, n) => report('ssubscriber', channel.replace(/sharded$/, ''), n));
// Only a refresh shows that a node has ended a subscription.
for (const event of ['-subscriber', '+subscriber', 'refresh']) sharded.on(event, () => notice('ssubscriber', event));
sharded.once('subscribersReady', () => prefixes.forEach((prefix) => sharded.ssubscribe(`${prefix}sharded`)));

const cluster = connect();
run({
  incr: (key) => cluster.incr(key),
  push: (key, n) => cluster.rpush(key, n),
  publish: (channel, n) => cluster.publish(channel, n),
  spublish: (channel, n) => cluster.spublish(channel, n),
  // The keys of a pipeline must be on one node, so each prefix has its own.
  async pipeline(key) {
    const [[err, value], [getErr]] = await cluster.pipeline().incr(key).get(key).exec();
    return err ?? getErr ?? value;
  },
  newWorker() {
    const own = connect();
    return async (key) => (await own.blpop(key, 2))?.[1];
  },
});
