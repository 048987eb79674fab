// node-redis during maintenance.
const { createCluster } = require('redis');
const { url, prefixes, report, notice, run } = require('./workloads');

function connect() {
  const defaults = url.password ? { password: url.password, socket: { tls: true } } : {};
  return createCluster({ rootNodes: [{ url: url.href }], defaults }).on('error', (err) => console.error(err)).connect();
}

async function main() {
  const cluster = await connect();
  for (const event of ['node-error', 'node-disconnect', 'node-connect']) {
    cluster.on(event, () => ['subscriber', 'ssubscriber'].forEach((workload) => notice(workload, event)));
  }
  // Only a node's own connection reports that the node has ended a subscription.
  const moved = () => notice('ssubscriber', 'sharded-channel-moved');
  setInterval(() => cluster.masters.forEach(({ pubSub }) => {
    pubSub?.client.off('sharded-channel-moved', moved).on('sharded-channel-moved', moved);
  }), 100);
  for (const prefix of prefixes) {
    await cluster.subscribe(`${prefix}plain`, (n) => report('subscriber', prefix, n));
    await cluster.sSubscribe(`${prefix}sharded`, (n) => report('ssubscriber', prefix, n));
  }
  await run({
    incr: (key) => cluster.incr(key),
    push: (key, n) => cluster.rPush(key, n),
    publish: (channel, n) => cluster.publish(channel, n),
    spublish: (channel, n) => cluster.sPublish(channel, n),
    // The commands of one tick go out as one pipeline for each node.
    pipeline: async (key) => (await Promise.all([cluster.incr(key), cluster.get(key)]))[0],
    async newWorker() {
      const own = await connect();
      return async (key) => (await own.blPop(key, 2))?.element;
    },
  });
}

main();
