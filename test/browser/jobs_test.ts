// Tests the weekly jobs of a home server's owner through the daemon's own web UI, on a single server and on a swarm.
// Each test continues from the state that the previous one left.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { editor, editorText, fillEditor, goTo, pageSuite, waitUntil } from './browser';
import { lab } from './lab';
import { type Server, acceptInvitation, password, startServer } from './server';

const timeoutMs = 120_000;

/** A project that Compose has started. Its service hog runs out of memory once. */
const blogFile = `services:
  web:
    image: saludos:1
    ports: ["3001:3000"]
    volumes: ["posts:/posts"]
    environment: {TITLE: diary}
    healthcheck: {test: [CMD, sh, -c, "echo all well"], interval: 30s, start_period: 30s, start_interval: 1s}
  hog:
    image: saludos:1
    restart: always
    mem_limit: 16m
    memswap_limit: 16m
    stop_signal: KILL
    volumes: ["posts:/posts"]
    command: [sh, -c, 'if [ -e /posts/once ]; then exec sleep 9999; fi; : > /posts/once; x=x; while :; do x=$$x$$x; done']
volumes: {posts: {}}
`;

const shopFile = `services:
  web:
    image: saludos:\${TAG}
    labels: {panal.ingress: shop.example.org tls=internal port=3000}
    volumes: ["orders:/orders"]
    deploy: {update_config: {monitor: 1s}}
volumes: {orders: {}}
`;

const notesFile = `services:
  web:
    image: saludos:\${TAG}
    volumes: ["./data:/data"]
    deploy: {update_config: {monitor: 1s}}
`;

const torrentFile = `services:
  vpn: {image: "saludos:1", stop_signal: KILL}
  client: {image: "saludos:1", stop_signal: KILL, command: [sleep, "9999"], network_mode: "service:vpn", volumes: ["downloads:/downloads"]}
volumes: {downloads: {}}
`;

const quickFile = (image: string) => `services:\n  web:\n    image: ${image}\n    deploy: {update_config: {monitor: 1s}}\n`;

const receiver = `
require('node:http').createServer((_, response) => response.end()).listen(8099, '127.0.0.1');
`;

const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).first().click();
const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).first().click();
const openTab = (page: Page, name: string) => page.locator('.page-tabs').getByRole('link', { name }).click();
const row = (page: Page, text: string | RegExp) => page.locator('tbody tr:not(.asked)', { hasText: text });
const fact = (page: Page, name: string) => page.locator('.facts > div', { has: page.locator('dt', { hasText: name }) }).locator('dd');
const heading = (page: Page, name: string | RegExp) => page.getByRole('heading', { name }).waitFor();

async function confirm(page: Page): Promise<void> {
  await page.locator('.confirm-form .go').click();
  await page.locator('.confirm-form').waitFor({ state: 'detached' });
}

/** Waits for the outcome of a deployment or rollback, and returns its text. */
async function outcome(page: Page, title: string): Promise<string> {
  const steps = page.locator('.page > .steps, .page-body > .steps:not(.is-done)').filter({ has: page.getByRole('button', { name: 'Close' }) });
  const text = await steps.innerText();
  assert.ok(text.startsWith(title), text);
  await steps.getByRole('button', { name: 'Close' }).click();
  return text;
}

/** Only a drop that the browser itself makes can have a directory. */
async function dropOnEditor(page: Page, path: string): Promise<void> {
  const { x, y } = await editor(page).boundingBox() ?? assert.fail();
  const session = await page.context().newCDPSession(page);
  for (const type of ['dragEnter', 'dragOver', 'drop'] as const) {
    await session.send('Input.dispatchDragEvent', { type, x: x + 8, y: y + 8, data: { items: [], files: [path], dragOperationsMask: 1 } });
  }
  await session.detach();
}

async function signIn(page: Page, user: string, secret: string): Promise<void> {
  await page.getByLabel('User name').fill(user);
  await page.getByLabel('Password').fill(secret);
  await page.keyboard.press('Enter');
}

/** Returns the code of RFC 6238 for the 30-second step that is `ahead` steps from now. */
function totp(secret: string, ahead: number): string {
  const bits = secret.replace(/./g, (letter) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter).toString(2).padStart(5, '0'));
  const counter = Buffer.alloc(8);
  counter.writeUInt32BE(Math.floor(Date.now() / 30_000) + ahead, 4);
  const digest = createHmac('sha1', Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)))).update(counter).digest();
  return String((digest.readUInt32BE(digest.readUInt8(19) % 16) % 2 ** 31) % 1e6).padStart(6, '0');
}

/** Runs `use` in a browser of its own, and fails if the daemon denies one of its requests. */
async function inOtherBrowser(page: Page, url: string, options: BrowserContextOptions, use: (other: Page) => Promise<void>): Promise<void> {
  const context = await page.context().browser()?.newContext({ ignoreHTTPSErrors: true, locale: 'en', reducedMotion: 'reduce', ...options }) ?? assert.fail();
  try {
    const other = await context.newPage();
    const faults: string[] = [];
    other.setDefaultTimeout(timeoutMs);
    other.on('response', (response) => response.status() === 403 && faults.push(response.url()));
    other.on('pageerror', (error) => faults.push(String(error)));
    await other.goto(url);
    await use(other);
    assert.deepEqual(faults, []);
  } finally {
    await context.close();
  }
}

/** Opens each tab of the current page, and returns their names. */
async function visitTabs(page: Page): Promise<string[]> {
  await page.locator('.page-body').waitFor();
  const names = await page.locator('.page-tabs a').allInnerTexts();
  for (const name of names) {
    await openTab(page, name);
    await page.locator('.page-tabs [aria-current]', { hasText: name }).waitFor();
    await page.locator('.loading').first().waitFor({ state: 'detached' });
  }
  return names;
}

/** `far` is the node of the Compose project. In a swarm, it is not the one that serves the web UI. */
function defineJobs(setup: string, name: string, far: 'node1' | 'node2'): void {
  const isSwarm = far !== 'node1';
  let server: Server;
  const serve = async () => (server = await startServer(name, Number(isSwarm), Number(isSwarm)));
  // A wrong password is a 403, and an ended login a 401. Creating a swarm briefly has no leader.
  const suite = pageSuite(`the jobs ${setup}`, { serve, ignoreHTTPSErrors: true, allowedErrors: /status of 403.*\/session$|status of (401|503)/ });
  const step = (title: string, run: (page: Page) => Promise<void>) => suite(`${setup}: ${title}`, run);
  const startedAt = (container: string) => server.on(far, `panal inspect --format '{{.State.StartedAt}}' ${container}`);
  const openProject = async (page: Page, project: string, tab: string) => {
    await link(page, 'Projects');
    await link(page, project);
    await openTab(page, tab);
  };
  /** Portainer runs Compose in a container, so the node has the project's data, but not its files. */
  const startLikePortainer = (project: string, text: string) => {
    const directory = `${server.directory}/compose/${project}`;
    mkdirSync(directory, { recursive: true });
    writeFileSync(`${directory}/docker-compose.yml`, text);
    return server.on(far, `cd ${directory}; echo TAG=1 > stack.env; panal compose --env-file stack.env up -d 2>&1; rm docker-compose.yml stack.env`);
  };
  const expectShop = (version: string) => waitUntil(
    `version ${version} is served over HTTPS`,
    () => server.on('node1', `cd ${server.directory}; panal ingress ca > ca.pem; curl -s --noproxy '*' --cacert ca.pem --resolve shop.example.org:443:127.0.0.1 https://shop.example.org/`),
    (text) => text.endsWith(`version ${version}`), timeoutMs,
  );

  step('the first admin sets a password, and signs in with it', async (page) => {
    page.setDefaultTimeout(timeoutMs);
    await acceptInvitation(page);
    await page.getByText('No projects yet.').waitFor();
    assert.equal(new URL(page.url()).hash, '#/');
    await link(page, 'Account of admin');
    await click(page, 'Sign out');
    await signIn(page, 'admin', 'not the password');
    await page.getByRole('alert').getByText('is incorrect').waitFor();
    await signIn(page, 'admin', password);
    await link(page, 'Projects');
  });

  step('see all containers and projects', async (page) => {
    if (isSwarm) await server.on('node1', `panal save saludos:1 | panal --host unix://${server.directory}/node2/docker.sock load`);
    mkdirSync(`${server.directory}/blog`);
    writeFileSync(`${server.directory}/blog/compose.yaml`, blogFile);
    await server.on(far, `cd ${server.directory}/blog; panal compose up -d 2>&1; panal exec blog-web-1 sh -c 'echo "<script>alert(1)</script>" > /posts/first.html'`);
    await row(page, 'blog').filter({ hasText: far }).getByText('not adopted').waitFor();
    await link(page, 'Containers');
    assert.match(await row(page, 'blog-web-1').innerText(), new RegExp(`blog\\s+${far}\\s+saludos:1\\s+3001:3000\\s+Up `));
    await link(page, 'blog-web-1');
    assert.equal(await fact(page, 'Mounts').innerText(), 'blog_posts → /posts');
    assert.equal(await fact(page, 'Ports').innerText(), '3001:3000');
    await fact(page, 'Last health check').getByText('all well').waitFor();
    await click(page, 'Show the values');
    await fact(page, 'Environment').getByText('TITLE=diary').waitFor();
  });

  step('open a shell', async (page) => {
    await openTab(page, 'Terminal');
    const screen = page.locator('.xterm-rows');
    await waitUntil('a prompt', () => screen.innerText(), (text) => /[#$]/.test(text), timeoutMs);
    await page.keyboard.insertText('echo "$TITLE is up"; ');  // as an on-screen keyboard does
    await page.keyboard.type('echo "order (42) was lost" > /proc/1/fd/1\n');
    await waitUntil('it answers', () => screen.innerText(), (text) => /diary\sis\sup/.test(text), timeoutMs);
  });

  step('read and search logs, also those of a container that is gone', async (page) => {
    await openProject(page, 'blog', 'Logs');
    const lines = page.locator('.whole-log li');
    await lines.getByText('listens on port 3000').waitFor();
    await page.getByRole('searchbox', { name: 'Search the logs' }).fill('ORDER (42)');
    await waitUntil('one line matches', () => lines.allInnerTexts(), (all) => all.length === 1 && /\sweb-1\s+order \(42\) was lost/.test(all.join()));
    await server.on(far, `cd ${server.directory}/blog; panal compose up -d --force-recreate web 2>&1`);
    await click(page, 'Search the history');
    await page.locator('.has-dates li', { hasText: 'order (42) was lost' }).waitFor();
    assert.equal(await lines.count(), 1);

    // A page does not separate lines that were logged at the same time, so the second batch waits for the first.
    const logVisits = (first: number, last: number) => server.on(far, `seq -f 'visit %g' ${first} ${last} | panal exec -i blog-web-1 sh -c 'cat > /proc/1/fd/1'`);
    await logVisits(0, 99);
    await waitUntil('they are logged', () => server.on(far, 'panal logs blog-web-1'), (text) => text.includes('visit 99'));
    await logVisits(100, 599);
    await waitUntil('they are logged', () => server.on(far, 'panal logs --tail 5 blog-web-1'), (text) => text.includes('visit 599'));
    await page.getByRole('searchbox', { name: 'Search the logs' }).fill('visit');
    const expectVisits = (first: number, count: number) => waitUntil(
      `the page starts with visit ${first}`, () => lines.allTextContents(), (all) => all.length === count && all.every((text, i) => text.endsWith(`visit ${first + i}`)),
    );
    await expectVisits(100, 500);
    await click(page, 'Earlier lines');
    await expectVisits(0, 100);
    await click(page, 'Later lines');
    await expectVisits(100, 500);
  });

  step('see why something failed', async (page) => {
    await openTab(page, 'Events');
    await row(page, 'Started').first().waitFor();
    await page.getByLabel('Only failures').check();
    await row(page, 'Ran out of memory').filter({ hasText: 'blog / hog' }).waitFor();
    assert.equal(await row(page, 'Started').count(), 0);
  });

  step('restart a container, and stop, start and restart its project', async (page) => {
    await openTab(page, 'Services');
    await link(page, 'blog-hog-1');
    const first = await startedAt('blog-hog-1');
    await click(page, 'Restart');
    await confirm(page);
    assert.notEqual(await startedAt('blog-hog-1'), first);
    await link(page, 'blog');
    await click(page, 'Stop');
    await confirm(page);
    assert.equal(await server.on(far, 'panal ps --quiet --filter name=blog'), '');
    await page.locator('.page-title').getByText('stopped').waitFor();
    await click(page, 'Start');
    await confirm(page);
    const second = await startedAt('blog-web-1');
    await click(page, 'Restart');
    await confirm(page);
    assert.notEqual(await startedAt('blog-web-1'), second);
  });

  step('browse a volume, whose files are only downloaded', async (page) => {
    await link(page, 'Storage');
    await waitUntil('its size and users', () => row(page, 'blog_posts').innerText(), (text) => new RegExp(`\\d+ K?B\\s+${far}\\s+local\\s+.*blog-web-1`).test(text), timeoutMs);
    await link(page, 'blog_posts');
    const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'Download first.html')]);
    assert.equal(download.suggestedFilename(), 'first.html');
    assert.equal(readFileSync(await download.path(), 'utf8'), '<script>alert(1)</script>\n');
  });

  step('see what fills the disk', async (page) => {
    await link(page, 'Nodes');
    await page.locator('.node .head', { hasText: far }).click();
    await link(page, 'Usage, disk and events');
    await openTab(page, 'Disk');
    await row(page, /^Volumes/).getByText('blog_posts').waitFor();
    assert.match(await row(page, /^Logs/).innerText(), /blog-web-1 [\d.]+ K?B/);
    assert.match(await row(page, /^Images/).innerText(), /[\d.]+ MB/);
  });

  step('deploy a new project with HTTPS', async (page) => {
    await link(page, 'Projects');
    await link(page, 'New project');
    await page.getByLabel('Name').fill('shop');
    await fillEditor(page, shopFile);
    await page.getByText('These variables need a value: TAG.').waitFor();
    await page.getByLabel('TAG').fill('1');
    await heading(page, 'Will be created');
    await click(page, 'Deploy shop');
    if (!isSwarm) await page.locator('.steps', { hasText: 'swarm' }).getByRole('button', { name: 'Continue' }).click();
    await outcome(page, 'Deployed');
    await page.locator('.meta').getByRole('link', { name: 'shop.example.org' }).waitFor();
    await expectShop('1');
    await link(page, 'Sites');
    await row(page, 'shop.example.org').getByText('Internal CA').waitFor();
  });

  step('edit and redeploy', async (page) => {
    await openProject(page, 'shop', 'Source');
    await waitUntil('the file is as it was written', () => editorText(page), (text) => text === shopFile);
    await fillEditor(page, `# ours\n${shopFile}`);
    await page.getByLabel('TAG').fill('2');
    await page.locator('.beside').getByText(/saludos:1.* → saludos:2/).waitFor();
    await click(page, 'Deploy shop');
    await outcome(page, 'Deployed');
    await expectShop('2');
    assert.match(await server.on('node1', 'panal stack source shop'), /^# ours$/m);
  });

  step('an edit that fails is undone, and its cause stays on the page', async (page) => {
    await page.getByLabel('TAG').fill('3');
    await page.locator('.beside').getByText(/saludos:2.* → saludos:3/).waitFor();
    await click(page, 'Deploy shop');
    assert.match(await outcome(page, 'The deployment was undone'), /saludos.conf: no such file/);
    await expectShop('2');
    await openTab(page, 'Services');
    await page.reload();
    await page.locator('.steps', { hasText: 'The deployment was undone' }).getByText('saludos.conf: no such file').waitFor();
  });

  step('roll back', async (page) => {
    await openTab(page, 'Revisions');
    await page.getByRole('button', { name: /^Revision 1\b/ }).click();
    await click(page, 'Roll back to revision 1');
    await page.locator('.confirm-form').getByText(/saludos:2.* → saludos:1/).waitFor();
    await confirm(page);
    await outcome(page, 'Rolled back');
    await expectShop('1');
  });

  step('restore a project from a backup', async (page) => {
    const inShop = (line: string) => server.on('node1', `panal exec shop-web-1 sh -c '${line}'`);
    mkdirSync(`${server.directory}/nas`);
    await inShop('echo apples > /orders/last');
    await server.on('node1', `panal backup target ${server.directory}/nas --keep all 2>&1; panal backup now 2>&1`);
    await inShop('echo pears > /orders/last');
    await openTab(page, 'Backups');
    await click(page, 'Restore');
    await page.locator('.confirm-form').getByText('shop_orders').first().waitFor();
    await confirm(page);
    await heading(page, /^Restored from the backup/);
    assert.equal(await inShop('cat /orders/last'), 'apples');
    if (isSwarm) {
      await startLikePortainer('shop', torrentFile);
      await page.getByText('Another project is named shop too').waitFor();
      assert.equal(await page.getByRole('button', { name: 'Restore', exact: true }).count(), 0);
      await server.on(far, 'panal compose -p shop down -v 2>&1');
      return;
    }
    await click(page, 'Undo the restore');
    await confirm(page);
    await heading(page, 'The restore was undone');
    assert.equal(await inShop('cat /orders/last'), 'pears');
  });

  step('see CPU and memory over time', async (page) => {
    await openProject(page, 'blog', 'Usage');
    await click(page, '1 h');
    const memory = page.getByRole('figure', { name: 'Memory' });
    await memory.locator('canvas').waitFor();
    assert.match(await memory.innerText(), /web\s+[\d.]+ [KM]B/);
    await page.getByRole('figure', { name: 'CPU' }).locator('canvas').waitFor();
    await link(page, 'Projects');
    await row(page, 'blog').locator('[data-head=Memory]', { hasText: /\d [KM]B/ }).waitFor();
  });

  step('delete unused images', async (page) => {
    const tags = () => server.on(far, "panal images --format '{{.Repository}}:{{.Tag}}'");
    await server.on(far, 'id=$(panal create saludos:1); panal commit $id spare:1; panal rm $id');
    await goTo(page, '#/storage/images');
    await click(page, 'Remove unused');
    await page.locator('.confirm-form').getByText(new RegExp(`^On ${far}: .*spare:1`)).waitFor();
    await confirm(page);
    await page.getByRole('status').getByText(/freed/).waitFor();
    assert.doesNotMatch(await tags(), /spare/);
    assert.match(await tags(), /saludos:1/);
  });

  step('adopt a Compose project without restarting it', async (page) => {
    const before = await startedAt('blog-web-1');
    await openProject(page, 'blog', 'Source');
    await page.getByText('adopt it first').waitFor();
    await click(page, 'Adopt');
    await confirm(page);
    await outcome(page, 'Deployed');
    await page.getByRole('button', { name: 'Deploy blog' }).waitFor();
    assert.equal(await startedAt('blog-web-1'), before);
  });

  step('adopt a project whose files the node lacks, from a dropped directory', async (page) => {
    await startLikePortainer('notes', notesFile);
    await server.on(far, "panal exec notes-web-1 sh -c 'echo milk > /data/list'");
    const [before, copy] = [await startedAt('notes-web-1'), `${server.directory}/laptop`];
    mkdirSync(`${copy}/docs`, { recursive: true });
    for (const [file, text] of [['docker-compose.yml', notesFile], ['.env', 'TAG=1\n'], ['docs/readme', 'notes']] as const) writeFileSync(`${copy}/${file}`, text);
    await openProject(page, 'notes', 'Services');
    await click(page, 'Adopt');
    await click(page, 'Provide the files');
    await page.getByText('paths such as ./data stay the same').waitFor();
    await dropOnEditor(page, copy);
    await editor(page).getByText('./data:/data').waitFor();
    await page.getByText(`write ${server.directory}/compose/notes/docs/readme`).waitFor();
    await click(page, 'Deploy notes');
    await click(page, 'Continue');
    await outcome(page, 'Deployed');
    await page.getByText(`Project on ${far}`).waitFor();
    assert.deepEqual([await startedAt('notes-web-1'), await server.on(far, 'panal exec notes-web-1 cat /data/list')], [before, 'milk']);
  });

  step('see who shares the network of a container, and remove a project that is not adopted', async (page) => {
    await startLikePortainer('torrent', torrentFile);
    await openProject(page, 'torrent', 'Services');
    await link(page, 'torrent-vpn-1');
    await heading(page, 'torrent-vpn-1');
    for (const action of ['Stop', 'Restart']) {
      await click(page, action);
      await page.getByRole('form', { name: action }).getByText(/use its network.*: torrent-client-1\./).waitFor();
    }
    await link(page, 'torrent');
    await click(page, 'Remove');
    await page.getByText('panal compose -p torrent down').waitFor();
    await confirm(page);
    assert.equal(await server.on(far, "panal ps -aq -f name=torrent; panal network ls -q -f name=torrent; panal volume ls -q -f name=torrent"), 'torrent_downloads');
  });

  step('add a node', async (page) => {
    await link(page, 'Nodes');
    await click(page, 'Add a node');
    await page.locator('.detail').getByText('panal node add USER@HOST').waitFor();
    const added = isSwarm ? 'node3' : 'node2';
    const join = await server.on('node1', await page.locator('.detail code', { hasText: 'join-token worker' }).innerText());
    lab(name, 'add', '--alone');
    await server.on(added, /\w+ swarm join .*/.exec(join)?.[0] ?? '');
    await page.locator('.node .head', { hasText: added }).waitFor();
  });

  step('add users, each of whom sees only what the role may use', async (page) => {
    const invite = async (user: string, role: string, projects = '') => {
      await goTo(page, '#/settings');
      await click(page, 'New user');
      await page.getByLabel('Name', { exact: true }).fill(user);
      await page.getByLabel('Role').selectOption(role);
      await page.getByRole('textbox', { name: 'Projects' }).fill(projects);
      await confirm(page);
      return page.locator('.invitation', { hasText: `to ${user}.` }).locator('code').innerText();
    };
    await inOtherBrowser(page, await invite('ana', 'read'), {}, async (reader) => {
      await acceptInvitation(reader);
      await link(reader, 'shop');
      assert.deepEqual(await visitTabs(reader), ['Services', 'Usage', 'Events', 'Revisions']);
      assert.equal(await reader.locator('.page-actions button').count(), 0);
      await goTo(reader, `#/containers/${far}/blog-web-1`);
      await fact(reader, 'Environment').getByText('TITLE').waitFor();
      assert.equal(await reader.locator('.page button').count(), 0);
      assert.deepEqual(await visitTabs(reader), ['Overview', 'Usage', 'Events']);
      await link(reader, 'Storage');
      await heading(reader, 'Storage');
      assert.deepEqual(await visitTabs(reader), ['Volumes', 'Images']);
      await link(reader, 'Settings');
      await heading(reader, 'Settings');
      assert.deepEqual(await visitTabs(reader), ['Git sources', 'Networks', 'Secrets and configs']);
      await click(page, 'Remove ana');
      await confirm(page);
      await heading(reader, 'Sign in to Panal');
    });
    await inOtherBrowser(page, await invite('ci', 'deploy', 'api'), {}, async (deployer) => {
      await acceptInvitation(deployer);
      await deployer.getByText('No projects yet.').waitFor();
      assert.deepEqual(await deployer.locator('.tabs a').allInnerTexts(), ['Projects', 'Nodes', 'Storage', 'Settings']);
      await link(deployer, 'New project');
      await deployer.getByLabel('Name').fill('api');
      await server.on('node1', 'panal tag saludos:1 api-web:1');
      await fillEditor(deployer, quickFile('api-web:1'));
      await click(deployer, 'Deploy api');
      await outcome(deployer, 'Deployed');
      assert.deepEqual(await visitTabs(deployer), ['Services', 'Logs', 'Usage', 'Events', 'Source', 'Revisions']);
      await openTab(deployer, 'Services');
      await link(deployer, 'api_web');
      await heading(deployer, 'api_web');
      assert.deepEqual(await visitTabs(deployer), ['Overview', 'Logs', 'Terminal', 'Usage', 'Events']);
      await link(deployer, 'Projects');
      await heading(deployer, 'Healthy');
      await waitUntil('only its own', () => deployer.locator('a.name').allInnerTexts(), (all) => all.join() === 'api');
    });
    if (!isSwarm) await inOtherBrowser(page, await invite('eva', 'read', 'api'), {}, async (reader) => {
      await acceptInvitation(reader);
      await waitUntil('only its own', () => reader.locator('a.name').allInnerTexts(), (all) => all.join() === 'api');
      await link(reader, 'api');
      await heading(reader, 'api');
      assert.deepEqual(await visitTabs(reader), ['Services', 'Logs', 'Usage', 'Events', 'Revisions']);
      assert.equal(await reader.locator('.page-actions button').count(), 0);
      await openTab(reader, 'Services');
      await link(reader, 'api_web');
      await heading(reader, 'api_web');
      assert.deepEqual(await visitTabs(reader), ['Overview', 'Logs', 'Usage', 'Events']);
      await openTab(reader, 'Logs');
      await reader.getByText('listens on port 3000').waitFor();
      for (const title of ['Storage', 'Settings']) {
        await link(reader, title);
        await heading(reader, title);
        await visitTabs(reader);
      }
    });
    await openTab(page, 'Audit log');
    await row(page, 'ana').first().waitFor();
  });

  step('use a phone, in Spanish', async (page) => {
    await inOtherBrowser(page, server.origin, { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true, locale: 'es' }, async (phone) => {
      const assertFits = async () => assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), 390, phone.url());
      await phone.getByLabel('Usuario').fill('admin');
      await phone.getByLabel('Contraseña').fill(password);
      await phone.getByRole('button', { name: 'Entrar' }).tap();
      await row(phone, 'blog').waitFor();
      await assertFits();
      await phone.getByRole('link', { name: 'blog', exact: true }).tap();
      await phone.getByRole('link', { name: 'blog-hog-1' }).tap();
      const before = await startedAt('blog-hog-1');
      await heading(phone, 'blog-hog-1');
      await phone.getByRole('button', { name: 'Reiniciar' }).tap();
      await assertFits();
      await confirm(phone);
      assert.notEqual(await startedAt('blog-hog-1'), before);
      await goTo(phone, '#/projects/blog/backups');
      await phone.waitForFunction(() => {
        const tab = document.querySelector('.page-tabs [aria-current][href$=backups]');
        return tab && tab.getBoundingClientRect().right <= 391;
      });
    });
  });

  if (!isSwarm) {
    step('dismiss a first deployment that has failed', async (page) => {
      await goTo(page, '#/new');
      await page.getByLabel('Name').fill('broken');
      await fillEditor(page, quickFile('saludos:3'));
      await click(page, 'Deploy broken');
      await outcome(page, 'The deployment was undone');
      await link(page, 'Projects');
      await page.locator('.notice', { hasText: 'Stack broken' }).click();
      const problem = page.locator('.problems .reason', { hasText: 'Stack broken' });
      await problem.getByRole('button', { name: 'Dismiss the failure' }).press('Enter');
      await problem.waitFor({ state: 'detached' });
    });

    step('pull and deploy a newer image', async (page) => {
      const [image, config] = ['127.0.0.1:5000/news:latest', `${server.directory}/registry.yml`];
      const publish = (version: string) => server.on('node1', `panal tag saludos:${version} ${image}; panal push ${image}; panal rmi ${image}`);
      writeFileSync(config, JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: '127.0.0.1:5000' } }));
      server.spawn('sh', '-c', `exec docker-registry serve ${config} > /dev/null 2>&1`);
      await server.on('node1', "curl -s --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:5000/v2/");
      await publish('1');
      mkdirSync(`${server.directory}/news`);
      writeFileSync(`${server.directory}/news/compose.yaml`, quickFile(image));
      await server.on('node1', `cd ${server.directory}/news; panal deploy 2>&1`);
      await publish('2');
      await openProject(page, 'news', 'Services');
      await click(page, 'Check images');
      await page.getByText('a newer image exists').waitFor();
      await click(page, 'Pull and deploy');
      await outcome(page, 'Deployed');
      assert.equal(await server.on('node1', "panal inspect -f '{{.Image}}' news-web-1"), await server.on('node1', "panal inspect -f '{{.Id}}' saludos:2"));
    });

    step('an account gets a new password and a second factor', async (page) => {
      const newPassword = `${password} staple`;
      await link(page, 'Account of admin');
      const change = page.getByRole('form', { name: 'Password' });
      await change.getByLabel('Current password').fill(password);
      for (const label of ['New password', 'Repeat the password']) await change.getByLabel(label).fill(newPassword);
      await click(page, 'Change the password');
      await waitUntil('only this login is left', () => row(page, 'admin').count(), (n) => n === 1);
      const factor = page.getByRole('form', { name: 'Two-factor authentication' });
      const secret = await factor.locator('code').innerText();
      const label = `Panal:admin%40${new URL(page.url()).host.replace(':', '_')}`;
      await factor.locator(`a[href^="otpauth://totp/${label}?"]`).waitFor();
      await factor.getByLabel('Current password').fill(newPassword);
      await factor.getByLabel('Code from the app').fill(totp(secret, 0));
      await click(page, 'Turn on');
      await page.getByRole('button', { name: 'Turn off' }).waitFor();
      await click(page, 'Sign out');
      await signIn(page, 'admin', newPassword);
      await page.getByLabel('Code').fill(totp(secret, 1));
      await page.keyboard.press('Enter');
      await page.locator('.bar').waitFor();
    });
    return;
  }

  step('check for newer images, and add an alert channel', async (page) => {
    await openProject(page, 'shop', 'Services');
    await click(page, 'Check images');
    await page.locator('.confirm-form li', { hasText: /web saludos:1 (not from a registry|unknown)/ }).waitFor();
    server.spawn(process.execPath, '-e', receiver);
    await server.on('node1', "curl -s --noproxy '*' --retry 60 --retry-delay 1 --retry-connrefused http://127.0.0.1:8099/");
    await goTo(page, '#/settings/alerts');
    await click(page, 'Add a channel');
    await page.getByLabel('URL').fill('http://127.0.0.1:8099/hook');
    await confirm(page);
    await click(page, 'Remove http://127.0.0.1:8099');
    await confirm(page);
    await row(page, '127.0.0.1').waitFor({ state: 'detached' });
  });

  step('a project follows Git, and is read-only', async (page) => {
    const repository = `${server.directory}/wiki`;
    mkdirSync(repository);
    writeFileSync(`${repository}/compose.yaml`, quickFile('saludos:1'));
    server.spawn('git', 'daemon', '--listen=127.0.0.1', '--export-all', `--base-path=${server.directory}`, repository);
    const commit = await server.on('node1', `cd ${repository}; git init -q; git add .; git -c user.name=test -c user.email=test@example.org commit -qm wiki; git rev-parse --short=7 HEAD`);
    await goTo(page, '#/new/git');
    await page.getByLabel('Address').fill('git://127.0.0.1/wiki');
    await confirm(page);
    await link(page, 'wiki');
    await page.locator('.steps', { hasText: 'Git: up to date' }).getByText(commit).waitFor();
    await openTab(page, 'Source');
    await page.getByText('push to its repository').waitFor();
    assert.equal(await editor(page).getAttribute('aria-readonly'), 'true');
  });
}

defineJobs('on a single server', 'browser-single', 'node1');
defineJobs('on a swarm', 'browser-jobs', 'node2');
