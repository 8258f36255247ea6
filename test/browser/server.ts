// Starts a lab whose first node serves the web UI itself, as after `panal ui enable`. It needs root and build/bin.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { lab, panal } from './lab';

export const password = 'correct horse battery';

export interface Server {
  /** The web UI's origin, on the host's loopback interface. */
  origin: string;
  /** The link that `panal ui enable` has printed, at that origin. */
  url: string;
  /** A directory that the nodes share with the host, and that is removed with the lab. */
  directory: string;
  /** Runs a shell command on a node. */
  on: (node: string, line: string) => Promise<string>;
  /** Runs a program on the first node until the server is closed. */
  spawn: (...command: string[]) => void;
  close: () => void;
}

/** Runs in the node's network namespace, which the host cannot reach, and connects a socket file to the web UI's port. */
const relay = `
const net = require('node:net');
net.createServer((outer) => {
  const inner = net.connect({ port: 7263, host: '127.0.0.1', noDelay: true });
  for (const [from, to] of [[outer, inner], [inner, outer]]) from.on('error', () => to.destroy()).pipe(to);
}).listen(process.argv[1], () => console.log('listening'));
`;

const run = async (...args: string[]): Promise<string> => (await promisify(execFile)(panal, args, { timeout: 600_000, killSignal: 'SIGKILL' })).stdout.trim();

/** With no managers, the one node is in no swarm. */
export async function startServer(name: string, managers: number, workers: number): Promise<Server> {
  const directory = `/var/lib/panal-lab/${name}`;
  const on = (node: string, line: string) => run('lab', '--name', name, 'exec', node, 'sh', '-ec', line);
  const children: ReturnType<typeof spawn>[] = [];
  const start = (...command: string[]) => {
    // A signal to the client does not reach the program, so it ends with the client's input.
    const child = spawn(panal, ['lab', '--name', name, 'exec', 'node1', 'sh', '-c', '"$@" & read -r _; kill $!', 'sh', ...command], { stdio: ['pipe', 'pipe', 'inherit'] });
    children.push(child);
    return child;
  };
  const front = createServer({ noDelay: true }, (outer) => {
    const inner = connect(`${directory}/web.sock`);
    for (const [from, to] of [[outer, inner], [inner, outer]] as const) from.on('error', () => to.destroy()).pipe(to);
  });
  const close = () => {
    process.off('exit', close);
    front.close();
    for (const child of children) {
      child.stdin?.end();
      child.kill();
    }
    lab(name, 'down');
  };
  process.on('exit', close); // A test that times out does not reach its own cleanup.
  try {
    await run('lab', '--name', name, 'down');
    await run('lab', '--name', name, 'up', '--managers', String(managers || 1), '--workers', String(workers));
    if (!managers) await on('node1', 'panal swarm leave --force');
    const [invitation = ''] = /#\/invite\/\w+/.exec(await on('node1', 'panal ui enable')) ?? [];
    await once(start(process.execPath, '-e', relay, `${directory}/web.sock`).stdout, 'data');
    await once(front.listen(0, '127.0.0.1'), 'listening');
    const origin = `https://127.0.0.1:${(front.address() as AddressInfo).port}`;
    return { origin, url: `${origin}/${invitation}`, directory, on, spawn: start, close };
  } catch (error) {
    close();
    throw error;
  }
}

export async function acceptInvitation(page: Page): Promise<void> {
  await page.getByLabel('New password').fill(password);
  await page.getByLabel('Repeat the password').fill(password);
  await page.keyboard.press('Enter');
  await page.locator('.home').waitFor();
}
