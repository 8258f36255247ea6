// The mock's HTTP server. It serves the UI's files, the session route and the mock API.
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { type IncomingMessage, type ServerResponse, createServer } from 'node:http';
import { join } from 'node:path';
import { type WebSocket, WebSocketServer } from 'ws';
import { MockLab } from './lab';
import { runOperation } from './projects';
import { handleRequest, stream } from './routes';
import type { World } from './world';

export const code = '12345678';
const token = 'MACKTKENMACKTKEN'; // also the viewer key

// The headers that `panal ui` sends with every response.
const headers = {
  'Content-Security-Policy': "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; font-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
  'X-Content-Type-Options': 'nosniff',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cache-Control': 'no-cache',
};
const types: Record<string, string> = { html: 'text/html; charset=utf-8', js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml', txt: 'text/plain' };

const readBody = async (request: IncomingMessage): Promise<unknown> => {
  let text = '';
  for await (const chunk of request) text += String(chunk);
  return text && request.headers['content-type'] !== 'application/octet-stream' ? JSON.parse(text) : text || undefined;
};

function send(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { ...headers, 'Content-Type': 'application/json' });
  response.end(body === undefined ? '' : JSON.stringify(body));
}

/** `forViewers` serves the read-only variant, as `panal ui --show` does. */
export function sendFile(response: ServerResponse, built: string, path: string, forViewers = false): void {
  const name = path.replace(/[?#].*/, '').slice(1) || 'index.html';
  if (!/^[\w.]+$/.test(name)) return send(response, 404, { message: 'no such file' });
  try {
    const content = forViewers ? readFileSync(join(built, name), 'utf8').replace('name="viewer" content="', '$&yes') : readFileSync(join(built, name));
    response.writeHead(200, { ...headers, 'Content-Type': types[name.split('.').pop() ?? ''] ?? 'text/plain' });
    response.end(content);
  } catch {
    send(response, 404, { message: `web UI file ${name} not found` });
  }
  return undefined;
}

export interface Mock {
  url: string;
  close: () => void;
}

/** `built` is the directory with the UI's files. Port 0 selects a free port. */
export function serve(world: World, built: string, port: number, lab = new MockLab(), forViewers = false): Promise<Mock> {
  const server = createServer((request, response) => {
    void (async () => {
      const url = new URL(request.url ?? '/', 'http://localhost');
      if (url.pathname === '/session') {
        const credentials = (await readBody(request)) as { code?: string };
        return credentials.code === code ? send(response, 200, { token }) : send(response, 403, { message: 'wrong code' });
      }
      const isLab = url.pathname.startsWith('/lab/');
      if (!isLab && !url.pathname.startsWith('/engine/')) return sendFile(response, built, url.pathname, forViewers);
      if (forViewers && url.pathname !== '/engine/panal/status') return send(response, 403, { message: 'this address only shows the cluster' });
      if (request.headers['x-panal-session'] !== token) return send(response, 401, { message: 'no session' });
      const base = isLab ? '/lab' : '/engine';
      const method = request.method ?? 'GET';
      const path = url.pathname.slice(base.length);
      const body = await readBody(request);
      if (path === '/images/create' && !isLab) return await world.images.pull(url.searchParams.get('fromImage') ?? '', response);
      const [, project = '', action] = /^\/panal\/projects\/(?:(.+)\/)?([\w-]+)$/.exec(path) ?? [];
      if (action && method === 'POST') return void response.end(`${JSON.stringify({ Result: runOperation(world, project, action, body ?? {}) })}\n`);
      if (request.headers['x-panal-login']) world.logins.push(decodeURIComponent(String(request.headers['x-panal-login'])));
      const result = isLab ? lab.handle(method, path, url.searchParams, body) : handleRequest(world, method, path, url.searchParams, body);
      return send(response, result.status, result.body);
    })().catch((error: unknown) => send(response, 500, { message: String(error) }));
  });

  const sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'panal' });
  server.on('upgrade', (request, connection, head) => {
    sockets.handleUpgrade(request, connection, head, (socket: WebSocket) => {
      const url = new URL(request.url ?? '/', 'http://localhost');
      const isAuthorized = (request.headers['sec-websocket-protocol'] ?? '').split(', ').includes(token);
      if (!isAuthorized) return socket.close(4401, 'no session');
      if (url.pathname.startsWith('/lab')) return lab.stream(url.pathname.slice('/lab'.length), url.searchParams, socket);
      return stream(world, url.pathname.replace(/^\/engine/, ''), url.searchParams, socket);
    });
  });
  const close = () => {
    for (const socket of sockets.clients) socket.terminate();
    server.close();
    server.closeAllConnections();
  };
  return new Promise((resolve) => {
    const urlOf = ({ port: boundPort }: AddressInfo) => `http://127.0.0.1:${boundPort}/${forViewers ? `#${token}` : ''}`;
    server.listen(port, '127.0.0.1', () => resolve({ url: urlOf(server.address() as AddressInfo), close }));
  });
}
