// Tests how the web UI shows the paths between nodes, against the mock.
import { clusterTest } from './mock';

clusterTest('a pair of nodes that cannot talk is a problem until its path works again', {}, async (page, world) => {
  const [sender, receiver] = [...world.nodes.values()];
  if (!sender || !receiver) throw new Error('the mock has too few nodes');
  world.setPaths({ problems: [{ receiver: receiver.id, sender: sender.id, port: 4789 }] });
  const sentence = `${receiver.name} gets no packets on 4789/udp from ${sender.name}.`;
  await page.locator('.notice', { hasText: sentence }).click();
  await page.locator('.detail .reason', { hasText: sentence }).waitFor();
  const path = page.locator('.detail .pairs li', { hasText: sender.name });
  await path.getByText('no path').waitFor();

  world.setPaths({});
  await path.getByText('direct, 0.42 ms, MTU 1500').waitFor();
  await page.locator('.notice', { hasText: sentence }).waitFor({ state: 'detached' });
});
