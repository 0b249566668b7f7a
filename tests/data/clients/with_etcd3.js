// Use a node through npm's etcd3, and print what happened as JSON. The argument is its port.

const { once } = require("node:events");
const { Etcd3, EtcdLockFailedError } = require("etcd3");

async function main(client) {
  const seen = {};
  await client.put("fruit").value("apple");
  seen.read = await client.get("fruit").string();
  seen.keys = await client.getAll().prefix("fr").keys();
  seen.deleted = Number((await client.delete().all()).deleted);

  const tryLock = () =>
    client.lock("lock").do(() => true).catch((error) => {
      if (error instanceof EtcdLockFailedError) return false;
      throw error;
    });
  seen.locked = [await client.lock("lock").do(tryLock), await tryLock()];

  const watcher = await client.watch().prefix("config/").create();
  const events = Promise.all([once(watcher, "put"), once(watcher, "delete")]);
  const lease = client.lease(60);
  await lease.put("config/a").value("1");
  seen.renewed = Number((await lease.keepaliveOnce()).TTL);
  await lease.revoke();
  seen.events = (await events).map(([entry]) => String(entry.key));
  await watcher.cancel();

  const election = client.election("boss");
  const alice = election.campaign("alice");
  await alice.wait();
  const bob = election.campaign("bob");
  const elected = bob.wait();
  const observer = await election.observe();
  seen.leaders = [observer.leader()];
  await Promise.all([once(observer, "change"), alice.resign(), elected]);
  seen.leaders.push(observer.leader());
  await observer.cancel();
  await bob.resign();

  console.log(JSON.stringify(seen));
  client.close();
}

main(new Etcd3({ hosts: `127.0.0.1:${process.argv[2]}` }));
