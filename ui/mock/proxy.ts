// Serves the current ui/built/ and proxies everything else to a running `panal ui`, for development on a real cluster.
import { type IncomingMessage, createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { type Mock, sendFile } from './server';

const isServerPath = (path: string): boolean => /^\/(session|engine|lab|stacks)\b/.test(path);

/** `panal ui` accepts only requests from its own origin. */
function headersFor(target: URL, incoming: IncomingMessage): IncomingMessage['headers'] {
  return { ...incoming.headers, host: target.host, ...(incoming.headers.origin && { origin: target.origin }) };
}

export function serveProxy(address: string, built: string, port: number): Promise<Mock> {
  const target = new URL(address);
  const server = createServer((incoming, response) => {
    const path = incoming.url ?? '/';
    if (!isServerPath(path)) return sendFile(response, built, path);
    const outgoing = httpRequest(new URL(path, target), { method: incoming.method, headers: headersFor(target, incoming) }, (upstream) => {
      response.writeHead(upstream.statusCode ?? 502, upstream.headers);
      upstream.pipe(response);
    });
    outgoing.on('error', () => response.destroy());
    incoming.pipe(outgoing);
    return undefined;
  });
  server.on('upgrade', (incoming, socket, head) => {
    const upstream = connect(Number(target.port), target.hostname, () => {
      const headers = Object.entries(headersFor(target, incoming)).map(([name, value]) => `${name}: ${String(value)}\r\n`);
      upstream.write(`${incoming.method} ${incoming.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
      upstream.write(head);
      upstream.pipe(socket).pipe(upstream);
    });
    upstream.on('error', () => socket.destroy());
    socket.on('error', () => upstream.destroy());
  });
  const close = () => {
    server.close();
    server.closeAllConnections();
  };
  return new Promise((resolve) => {
    server.listen(port, '127.0.0.1', () => resolve({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, close }));
  });
}
