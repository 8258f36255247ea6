// The page's files as they are just now, before a `panal ui` that runs: for developing with a real cluster.
import { type IncomingMessage, createServer, request as ask } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { type Mock, sendFile } from './server';

const isOfPanal = (path: string): boolean => /^\/(session|engine|lab|stacks)\b/.test(path);

/** `panal ui` answers only pages of its own address. */
function headersFor(target: URL, incoming: IncomingMessage): IncomingMessage['headers'] {
  return { ...incoming.headers, host: target.host, ...(incoming.headers.origin && { origin: target.origin }) };
}

export function serveBehind(address: string, built: string, port: number): Promise<Mock> {
  const target = new URL(address);
  const server = createServer((incoming, answer) => {
    const path = incoming.url ?? '/';
    if (!isOfPanal(path)) return sendFile(answer, built, path);
    const call = ask(new URL(path, target), { method: incoming.method, headers: headersFor(target, incoming) }, (found) => {
      answer.writeHead(found.statusCode ?? 502, found.headers);
      found.pipe(answer);
    });
    call.on('error', () => answer.destroy());
    incoming.pipe(call);
    return undefined;
  });
  server.on('upgrade', (incoming, socket, head) => {
    const to = connect(Number(target.port), target.hostname, () => {
      const headers = Object.entries(headersFor(target, incoming)).map(([name, value]) => `${name}: ${String(value)}\r\n`);
      to.write(`${incoming.method} ${incoming.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
      to.write(head);
      to.pipe(socket).pipe(to);
    });
    to.on('error', () => socket.destroy());
    socket.on('error', () => to.destroy());
  });
  const close = () => {
    server.close();
    server.closeAllConnections();
  };
  return new Promise((resolve) => {
    server.listen(port, '127.0.0.1', () => resolve({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, close }));
  });
}
