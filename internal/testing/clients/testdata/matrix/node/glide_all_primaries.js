// The commands that valkey-glide sends to all primaries, or to any. The arguments are an address and a database.
const { ClusterScanCursor, GlideClusterClient } = require('@valkey/valkey-glide');
const { deepEqual } = require('./rounds');

async function main([address, database]) {
  const [host, port] = address.split(':');
  const cluster = await GlideClusterClient.createClient({
    addresses: [{ host, port: Number(port) }], databaseId: Number(database), requestTimeout: 60000,
    advancedConfiguration: { connectionTimeout: 60000 },
  });
  const keys = Array.from({ length: 30 }, (_, i) => `key${i}`).sort();
  for (const key of keys) await cluster.set(key, '1');
  deepEqual(await cluster.dbsize(), 30);
  deepEqual(keys.includes(await cluster.randomKey()), true);
  deepEqual((await cluster.customCommand(['KEYS', '*'])).sort(), keys);

  const scanned = new Set();
  for (let cursor = new ClusterScanCursor(), page; !cursor.isFinished();) {
    [cursor, page] = await cluster.scan(cursor);
    page.forEach((key) => scanned.add(key));
  }
  deepEqual([...scanned].sort(), keys);

  const library = "#!lua name=l\nredis.register_function('f', function() return 7 end)";
  deepEqual(await cluster.functionLoad(library, { replace: true }), 'l');
  deepEqual(await cluster.fcall('f', ['key1'], []), 7);
  deepEqual(await cluster.flushdb(), 'OK');
  deepEqual(await cluster.dbsize(), 0);
  cluster.close();
}

main(process.argv.slice(2)).then(() => process.exit(0));
